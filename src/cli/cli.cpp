// cli/cli.cpp — commands and their options, handed to the functions that do the work. See also help.cpp.
#include "cli/cli.hpp"

#include <cstdio>

#include "CLI/CLI.hpp"
#include "cli/accounts.hpp"
#include "cli/audit.hpp"
#include "cli/backup.hpp"
#include "cli/budget.hpp"
#include "cli/backup_rotation.hpp"
#include "cli/cluster.hpp"
#include "cli/config_check.hpp"
#include "cli/config_plan.hpp"
#include "cli/config_versions.hpp"
#include "cli/control.hpp"
#include "cli/drain.hpp"
#include "cli/gpu.hpp"
#include "cli/help.hpp"
#include "cli/history.hpp"
#include "cli/layout.hpp"
#include "cli/local.hpp"
#include "cli/migrate.hpp"
#include "cli/observe.hpp"
#include "cli/recover.hpp"
#include "cli/reports.hpp"
#include "cli/rerun.hpp"
#include "cli/simulate/command.hpp"
#include "cli/site.hpp"
#include "cli/support_bundle.hpp"
#include "cli/top/command.hpp"
#include "cli/upgrade.hpp"
#include "cli/wait.hpp"
#include "cli/web.hpp"
#include "cli/where.hpp"
#include "version/version.hpp"

namespace flurm::cli {
namespace {

/// Prints a failure the way all commands do.
int report(const Result<void>& result) {
  if (result) return 0;
  std::fprintf(stderr, "flurm: %s\n", result.error().text.c_str());
  return 1;
}

void local_commands(CLI::App& app, int& status) {
  auto* local = app.add_subcommand("local", "run a complete cluster on this host");
  local->require_subcommand(1);
  // The folder is asked for in each command, after its name.
  static LocalOptions options;
  auto add = [&](const char* name, const char* what) {
    auto* command = local->add_subcommand(name, what);
    command->add_option("--dir", options.dir, "directory of the cluster (default: " + default_local_dir() + ")")
        ->type_name("DIR");
    return command;
  };
  auto* up = add("up", "start the daemons that are not running, with their existing state");
  up->add_option("--nodes", options.nodes, "number of nodes (default 3)")->check(CLI::Range(1, 1000));
  up->add_option("--controllers", options.controllers, "number of controllers (default 1)")
      ->check(CLI::Range(1, kControllersMax));
  up->add_option("--clusters", options.clusters,
                 "number of clusters (default 1); several form a federation and imply --dbd")
      ->check(CLI::Range(1, kLocalClustersMax));
  up->add_flag("--dbd", options.dbd, "enable accounting with flurmdbd");
  up->add_option("--conf-extra", options.conf_extra,
                 "file with lines that replace or extend those of slurm.conf; 'Key=' removes a key")
      ->type_name("FILE")
      ->check(CLI::ExistingFile);
  up->add_option("--slurm-user", options.slurm_user,
                 "user to run the controller as (root only; default: slurm if that user exists, otherwise root)")
      ->type_name("USER");
  up->callback([&] { status = report(local_up(options)); });
  add("env", "print the environment for using the cluster: eval \"$(flurm local env)\"")->callback([&] {
    status = report(local_env(options));
  });
  add("status", "show which daemons are running")->callback([&] { status = local_status(options); });
  add("down", "stop all daemons and jobs; the state is kept")->callback([&] { status = report(local_down(options)); });
}

void skip_entry_command(CLI::App& cluster, int& status) {
  static std::string local_dir;
  static Fields arguments;
  const auto store = [](const char* field) { return [field](const std::string& value) { arguments[field] = value; }; };
  auto* skip = cluster.add_subcommand("skip-entry", "make all controllers skip the log entry that crashes them");
  skip->add_option_function<std::string>("INDEX", store("index"), "the entry that 'flurm health' names")
      ->type_name("")
      ->required();
  skip->add_option_function<std::string>("--hold", store("hold"), "also hold this job")->type_name("JOBID");
  skip->add_option_function<std::string>("--cancel", store("cancel"), "also cancel this job")->type_name("JOBID");
  skip->add_option("--dir", local_dir, "directory of a local cluster")->type_name("DIR");
  skip->callback([&] { status = order_and_print(local_dir, "/api/cluster/skip-entry", arguments); });
}

void update_command(CLI::App& app, int& status) {
  static std::string job, local_dir;
  static Fields options;
  auto* update = app.add_subcommand("update", "change the retries of a pending or running job, as #FLURM lines do");
  update->add_option("JOB", job, "a job or an array (12), or some tasks (12_3, 12_[1-5])")->required();
  const auto option = [&](const std::string& name, const char* type, const char* description) {
    const auto store = [name](const std::string& value) { options[name] = value; };
    update->add_option_function<std::string>("--" + name, store, description)->type_name(type);
  };
  option("retry", "N", "run up to N more times in all after failures");
  option("retry-on", "LIST", "the causes that get a retry: node, stall, oom, timeout, error or all");
  option("retry-exit", "LIST", "the exit codes that get a retry, such as 75,130-143");
  option("retry-delay", "TIME", "wait so long before each retry");
  option("retry-mem", "FACTOR", "multiply the memory after each oom, such as 2x");
  option("retry-time", "FACTOR", "multiply the time limit after each timeout, such as 1.5x");
  option("continue", "N", "continue up to N times in all after the time limit, a preemption or a node failure");
  option("stall-timeout", "TIME", "end a run that has made no progress for so long");
  option("stall-file", "PATH", "the file that shows progress");
  update->add_option("--dir", local_dir, "directory of a local cluster")->type_name("DIR");
  update->callback([&] {
    status = report(check_job_name(job));
    if (status == 0) status = order_and_print(local_dir, "/api/jobs/" + job + "/retry-options", options);
  });
}

void rerun_command(CLI::App& app, int& status) {
  static RerunCommand command;
  auto* rerun = app.add_subcommand("rerun", "run a failed job, or the failed tasks of an array, again");
  rerun->add_option("JOB", command.job, "job ID, such as 12, 12_3 or 12_[1-5]")->required();
  const auto option = [&](const char* name, const char* field, const char* type, const char* description) {
    const auto store = [field](const std::string& value) { command.options[field] = value; };
    rerun->add_option_function<std::string>(name, store, description)->type_name(type);
  };
  option("--cause", "cause", "LIST",
         "only these causes: node, stall, oom, timeout, error, preempted, cancelled, unknown or all (default: all but "
         "cancelled and unknown)");
  option("--exit-code", "exit_code", "LIST", "only errors with these exit codes, such as 3,130-143");
  option("--mem", "mem", "SIZE|FACTOR", "at least this memory per node, such as 16G, or a multiple, such as 2x");
  option("--time", "time", "TIME|FACTOR", "at least this time limit, such as 4:00:00, or a multiple, such as 2x");
  rerun->add_flag("--yes", command.yes, "do not ask if the command line of a purged job is ambiguous");
  rerun->add_flag("--json", command.json, "print JSON");
  rerun->add_option("--dir", command.local_dir, "directory of a local cluster")->type_name("DIR");
  rerun->callback([&] { status = report(rerun_job(command)); });
}

void wait_command(CLI::App& app, int& status) {
  static WaitCommand command;
  auto* wait = app.add_subcommand(
      "wait", "wait until jobs have finished; exit with their highest exit code, 124 (timeout) or 125 (own error)");
  wait->add_option("JOB", command.jobs, "one or more job IDs, such as 12, 12_3 or 12_[1-5]")->required();
  wait->add_option("--timeout", command.timeout, "give up after this time, such as 0:30 or 2:00:00; the jobs go on")
      ->type_name("TIME");
  wait->add_flag("--json", command.json, "print a line of JSON for each job");
  wait->add_option("--dir", command.local_dir, "directory of a local cluster")->type_name("DIR");
  wait->callback([&] { status = wait_for_jobs(command); });
}

void support_bundle_command(CLI::App& app, int& status) {
  static BundleOptions options;
  auto* bundle =
      app.add_subcommand("support-bundle", "archive versions, configuration, logs and stack traces for a bug report");
  bundle->add_option("FILE", options.file, "archive to create (default: flurm-support-TIME.tar.gz)");
  bundle->add_option("--dir", options.local_dir, "directory of a local cluster")->type_name("DIR");
  bundle->callback([&] { status = report(write_support_bundle(options)); });
}

void cluster_commands(CLI::App& app, int& status) {
  auto* cluster = app.add_subcommand("cluster", "show and manage the controllers");
  cluster->require_subcommand(1);
  static ClusterOptions options;
  auto* show = cluster->add_subcommand("status", "show the leader, and the state and lag of each controller");
  show->add_option("--dir", options.local_dir, "directory of a local cluster")->type_name("DIR");
  show->add_flag("--json", options.json, "print all details as JSON");
  show->callback([&] { status = cluster_status(options); });

  static std::string name;
  const auto order = [&](const char* command, const char* what, bool named) {
    auto* sub = cluster->add_subcommand(command, what);
    sub->add_option("--dir", options.local_dir, "directory of a local cluster")->type_name("DIR");
    sub->callback([&status, path = std::string("/api/cluster/") + command] {
      status =
          order_and_print(options.local_dir, path, {{"name", name}, {"address", configured_address(options, name)}});
    });
    return named ? sub->add_option("NAME", name) : nullptr;
  };
  order("add", "add a controller: NAME or NAME=HOST[:PORT]", true)->required();
  order("remove", "remove a controller", true)->required();
  order("transfer-leadership", "make NAME the leader (default: the most up-to-date follower)", true);
  order("force-election", "elect a new leader", false);
  order("accept-database", "use the new or restored accounting database that the controllers refuse", false);
  order("reset-time", "move the cluster's time back to the present, after a wrong clock has put it ahead", false);
  order("accept-state", "let a state that nodes contradict overrule them; terminates the jobs that it lacks", false);

  auto* trace = cluster->add_subcommand("trace", "log all consensus events and messages, regardless of the log level");
  trace->add_option("STATE", name, "on or off")->required()->check(CLI::IsMember({"on", "off"}));
  trace->add_option("--dir", options.local_dir, "directory of a local cluster")->type_name("DIR");
  trace->callback([&] { status = report(trace_controllers(options, name == "on")); });
  skip_entry_command(*cluster, status);

  static RecoverOptions recovery;
  auto* recover =
      cluster->add_subcommand("recover", "recover from a permanent loss of quorum; may lose recent changes");
  recover->add_option("DIR", recovery.data_dir, "data directory of the surviving controller")->required();
  recover->add_option("--with", recovery.with, "other surviving controllers that remain members")
      ->type_name("NAME,…")
      ->delimiter(',')
      ->allow_extra_args(false);
  recover->add_flag("--yes", recovery.yes, "recover; without this option, only describe the consequences");
  recover->callback([&] { status = report(recover_cluster(recovery)); });

  static RebuildOptions rebuilding;
  auto* rebuild = cluster->add_subcommand(
      "rebuild", "move a corrupt Raft log aside, so that the controller copies the leader's state");
  rebuild->add_option("DIR", rebuilding.data_dir, "data directory of the stopped controller")->required();
  rebuild->add_option("--dir", rebuilding.local_dir, "directory of a local cluster")->type_name("DIR");
  rebuild->callback([&] { status = report(rebuild_controller(rebuilding)); });
}

/// `flurm drain`, `flurm resume`, `flurm upgrade`, `flurm versions`.
void administration_commands(CLI::App& app, int& status) {
  static ClusterOptions options;
  const auto add = [&](const char* name, const char* what) {
    auto* command = app.add_subcommand(name, what);
    command->add_option("--dir", options.local_dir, "directory of a local cluster")->type_name("DIR");
    return command;
  };
  static DrainOptions draining;
  auto* drain = app.add_subcommand("drain", "disable job submission for the whole cluster; queued jobs go on");
  drain->add_option("--reason", draining.reason, "message for users who try to submit a job");
  drain->callback([&] { status = disable_submission(draining); });
  auto* resume = app.add_subcommand("resume", "enable job submission after 'flurm drain'");
  resume->callback([&] { status = enable_submission(draining); });
  for (auto* each : {drain, resume}) {
    each->add_option("NODES", draining.argument)->group("");
    each->add_option("--dir", draining.local_dir, "directory of a local cluster")->type_name("DIR");
  }
  static UpgradeOptions upgrade;
  auto* replace = app.add_subcommand("upgrade", "upgrade the running controllers, or a node daemon, in place");
  replace->add_option("BINARY", upgrade.program,
                      "path of the new flurmctld (default: the path that each controller was started from)");
  auto* controller = replace->add_option("--controller", upgrade.controller,
                                         "upgrade only this controller (default: all, one at a time)");
  controller->type_name("NAME");
  replace->add_option("--node", upgrade.node, "upgrade this node's flurmnd; run the command on that node")
      ->type_name("NAME")
      ->excludes(controller);
  replace->add_option("--dir", upgrade.local_dir, "directory of a local cluster")->type_name("DIR");
  replace->callback(
      [&] { status = report(upgrade.node.empty() ? upgrade_controllers(upgrade) : upgrade_node(upgrade)); });
  auto* versions = add("versions", "show the version of each controller and the state format in use");
  versions->add_flag("--json", options.json, "print JSON");
  versions->callback([&] { status = cluster_versions(options); });
}

void federation_commands(CLI::App& federation, int& status) {
  static std::string local_dir;
  static Fields arguments;
  const auto add = [&](const char* name, const std::string& route, const char* description) {
    auto* command = federation.add_subcommand(name, description);
    command->add_option("--dir", local_dir, "directory of a local cluster")->type_name("DIR");
    return command->callback(
        [&status, route] { status = order_and_print(local_dir, "/api/v1/federation/" + route, arguments); });
  };
  const auto argument = [](CLI::App* command, const char* name, const char* field, const char* description) {
    const auto store = [field](const std::string& value) { arguments[field] = value; };
    return command->add_option_function<std::string>(name, store, description)->type_name("");
  };
  auto* release = add("release", "release",
                      "release a job's lock that an unreachable cluster holds. "
                      "Warning: if that cluster is still running the job, it runs twice");
  argument(release, "JOBID", "job", "job ID, as listed by 'flurm federation status'")->required();
  auto* routing = add("routing", "routing", "set which eligible clusters get the jobs that are submitted here");
  argument(routing, "POLICY", "policy", "all (the default), round-robin or least-loaded")->required();
  for (auto* command : {add("disable", "disable", "stop exchanging jobs with siblings; running jobs continue"),
                        add("enable", "enable", "resume exchanging jobs with siblings")})
    argument(command, "CLUSTER", "name", "only this sibling");
  auto* member = add("add", "clusters", "add a cluster of the accounting database to the federation");
  argument(member, "CLUSTER", "name", "its ClusterName")->required();
  argument(member, "--host", "host", "its controller, while that is not registered with the accounting daemon")
      ->type_name("HOST");
  argument(member, "--port", "port", "its SlurmctldPort; required with --host")->type_name("PORT");
}

void observing_commands(CLI::App& app, int& status) {
  static ObserveOptions options;
  static std::string job;
  const auto add = [&](CLI::App& parent, const char* name, const char* what) {
    auto* command = parent.add_subcommand(name, what);
    command->add_option("--dir", options.local_dir, "directory of a local cluster")->type_name("DIR");
    command->add_option("--controller", options.controller, "query this controller")->type_name("NAME");
    command->add_flag("--json", options.json, "print JSON");
    return command;
  };
  const auto page = [&](const char* path, bool leader_first) {
    return [&status, path, leader_first] { status = report(print_report(options, path, leader_first)); };
  };
  auto* explain = add(app, "explain", "explain why a job is pending or failed, and how it used its resources");
  explain->add_option("JOB", job, "job ID, such as 12, 12_3 or 12+1 (default: a summary of all your jobs)");
  static std::string explained_node;
  explain->add_option("--node", explained_node, "show this node's health and the latest attempts of jobs on it instead")
      ->type_name("NAME")
      ->excludes("JOB");
  explain->callback([&status, explain] {
    status = report(!explained_node.empty()    ? explain_node(options, explained_node)
                    : explain->count("JOB") != 0 ? explain_job(options, job)
                                               : print_report(options, "/api/explain", false));
  });
  auto* where = add(app, "where", "show what is free, and when a job with these sbatch options would start");
  where->allow_extras()->callback(
      [&status, where] { status = report(print_availability(options, where->remaining())); });
  static TopOptions top;
  auto* live = app.add_subcommand("top", "watch jobs and nodes in the terminal");
  live->add_flag("--all", top.shows_all, "begin with the jobs of all users");
  live->add_option("--dir", top.local_dir, "directory of a local cluster")->type_name("DIR");
  live->callback([&] { status = report(run_top(top)); });
  static WebCommand web;
  auto* link = app.add_subcommand("web", "print a link that signs you in to the web UI");
  link->add_option("--dir", web.local_dir, "directory of a local cluster")->type_name("DIR");
  link->add_option("--valid", web.valid_s, "lifetime of the link; at most 300, the default")->type_name("SECONDS");
  link->add_flag("--sign-out", web.signs_out, "end all your sessions instead");
  link->add_option("--user", web.user,
                   "end the sessions of this user, who may have been deleted; needs root or SlurmUser")
      ->type_name("NAME|UID")
      ->needs("--sign-out");
  link->callback([&] { status = report(run_web_command(web)); });
  add(app, "status", "show a summary of the cluster")->callback(page("/api/status", true));
  add(app, "health",
      "print one line for monitoring; exit status 0 (healthy), 1 (degraded), 2 (unhealthy) or 3 (unknown)")
      ->callback([&] { status = check_health(options); });
  static std::string node, checked_node;
  auto* nodes = add(app, "nodes", "show the allocated resources of each node");
  nodes->add_option("--test", node, "ask this node to register, and report what fails")
      ->type_name("NODE")
      ->excludes("--json", "--controller");
  nodes->add_option("--check", checked_node, "run NodeCheck on this node now; a busy node is drained first")
      ->type_name("NODE")
      ->excludes("--json", "--controller", "--test");
  nodes->callback([&status, list = page("/api/nodes", false)] {
    if (node.empty() && checked_node.empty()) return list();
    status = node.empty() ? request_node_check(options.local_dir, checked_node)
                          : order_and_print(options.local_dir, "/api/nodes/test", {{"name", node}});
  });
  add(app, "inspect", "show a controller's memory use, queues and timings")->callback(page("/api/inspect", true));
  auto* scheduler = app.add_subcommand("scheduler", "inspect or trigger the scheduler");
  scheduler->require_subcommand(1);
  add(*scheduler, "status", "show scheduling cycles and why jobs are pending")->callback(page("/api/scheduler", false));
  auto* cycle = scheduler->add_subcommand("run-cycle", "run a scheduling cycle now");
  cycle->add_option("--dir", options.local_dir, "directory of a local cluster")->type_name("DIR");
  cycle->callback([&] { status = order_and_print(options.local_dir, "/api/scheduler/run-cycle", {}); });

  auto* federation = app.add_subcommand("federation", "inspect and manage the federation");
  federation->require_subcommand(1);
  add(*federation, "status", "show the member clusters, and the jobs locked by unreachable ones")
      ->callback(page("/api/v1/federation", false));
  federation_commands(*federation, status);
}

void audit_command(CLI::App& app, int& status) {
  static AuditOptions options;
  auto* command = app.add_subcommand("audit", "show who changed what, newest first");
  const auto parameter = [&](const char* name, const char* type, const char* description) {
    const auto store = [name](const std::string& value) { options.parameters[name] = value; };
    return command->add_option_function<std::string>(std::string("--") + name, store, description)->type_name(type);
  };
  parameter("user", "NAME|UID", "changes made by this user");
  parameter("job", "JOBID", "changes to this job, its array tasks and its steps");
  parameter("node", "NAME", "changes to this node");
  parameter("partition", "NAME", "changes to this partition");
  parameter("reservation", "NAME", "changes to this reservation");
  parameter("object", "KIND[:NAME]", "changes to objects of any kind, such as trigger:7, or crontab");
  parameter("action", "ACTION", "this action, such as job.cancel, or all that start with a word, such as node");
  parameter("since", "TIME", "from this time on: 2026-11-21T10:00:00 (local time), 2026-11-21 or Unix seconds");
  parameter("until", "TIME", "up to this time");
  parameter("before", "ID", "records with a lower ID");
  parameter("after", "ID", "records with a higher ID");
  parameter("limit", "N", "at most this many records (default: 100)");
  command->add_flag("--json", options.observe.json, "print JSON");
  command->add_option("--controller", options.observe.controller, "query this controller")->type_name("NAME");
  command->add_option("--dir", options.observe.local_dir, "directory of a local cluster")->type_name("DIR");
  command->callback([&] { status = report(print_audit(options)); });
}

void accounts_commands(CLI::App& app, int& status) {
  static AccountsOptions options;
  auto* parent = app.add_subcommand("accounts", "manage accounts, users, QOS, limits and grants with a file");
  parent->require_subcommand(1);
  auto* plan = parent->add_subcommand("plan", "show what 'apply' would change; exit status 3 if it affects jobs");
  auto* apply = parent->add_subcommand("apply", "show the plan, ask, and make its changes: the accounts in one transaction, and then the grants");
  for (auto* command : {plan, apply}) {
    command->add_option("FILE", options.file, "file in the format of 'sacctmgr dump'")->required();
    command->add_flag("--prune", options.prunes, "also remove what the file lacks");
    command->add_option("--max-removals", options.removals_max, "associations that --prune may remove (default: a tenth, at least 10)")
        ->type_name("N")
        ->check(CLI::Range(0, 1'000'000'000))
        ->needs("--prune");
    command->add_flag("--json", options.json, "print JSON");
    command->add_option("--dir", options.local_dir, "directory of a local cluster")->type_name("DIR");
  }
  apply->add_flag("--yes", options.yes, "do not ask");
  apply->add_flag("--end-jobs", options.ends_jobs, "accept limits that end running jobs");
  apply->callback([&] { status = report(accounts_apply(options)); });
  plan->callback([&] {
    const Result<bool> affects_jobs = accounts_plan(options);
    status = !affects_jobs ? report(fail(affects_jobs.error())) : *affects_jobs ? 3 : 0;
  });
}

void backup_commands(CLI::App& app, int& status) {
  auto* backup = app.add_subcommand("backup", "back up and restore the cluster's state");
  backup->require_subcommand(1);
  static BackupOptions options;
  const auto add = [&](const char* name, const char* what, Result<void> (*command)(const BackupOptions&),
                       bool of_cluster) {
    auto* added = backup->add_subcommand(name, what);
    added->add_option("FILE", options.file, "backup file")->required();
    if (of_cluster) added->add_option("--dir", options.local_dir, "directory of a local cluster")->type_name("DIR");
    added->callback([&status, command] { status = report(command(options)); });
    return added;
  };
  add("create", "back up the state of a running cluster", backup_create, true);
  add("verify", "verify a backup and summarize its contents", backup_verify, false);
  auto* restore = add("restore", "create this controller's data directory from a backup; run it on every controller",
                      backup_restore, true);
  restore->add_flag("--dry-run", options.dry_run, "only print what the restore would do");
  restore->add_flag("--no-hold", options.no_hold, "do not hold jobs, because none has run since the backup");
  restore->add_option("--next-job-id", options.next_job_id, "next job ID to issue (default: skip up to a million IDs)")
      ->type_name("ID");
  static RotationOptions rotation;
  auto* rotate =
      backup->add_subcommand("rotate", "back up the state, configuration and accounting; delete old backups");
  rotate->add_option("DIRECTORY", rotation.directory, "directory of the backups")->required();
  rotate->add_option("--keep-days", rotation.keep_days, "delete backups older than this (default: 7)")
      ->type_name("N")
      ->check(CLI::Range(1, 36500));
  rotate->add_flag("--no-database", rotation.no_database, "omit the accounting database, which you back up yourself");
  rotate->add_option("--dir", rotation.local_dir, "directory of a local cluster")->type_name("DIR");
  rotate->callback([&status] { status = report(backup_rotate(rotation)); });
}

void migrate_commands(CLI::App& app, int& status) {
  auto* parent = app.add_subcommand("migrate", "migrate a running Slurm cluster to FLURM, or roll back");
  parent->require_subcommand(1);
  static MigrateOptions options;
  const auto add = [&](const char* verb, const char* what) {
    auto* command = parent->add_subcommand(verb, what);
    command->add_option("-f", options.config_file, "path of slurm.conf")->type_name("FILE");
    command->callback([&status, verb] { status = report(migrate(verb, options)); });
    return command;
  };
  add("check", "check whether a takeover would succeed; changes nothing");
  add("status", "show the migration mode, assigned nodes and differences from Slurm's state")
      ->add_flag("--json", options.json, "print JSON");
  add("sync", "read Slurm's state now, then show the status")->add_flag("--json", options.json, "print JSON");
  add("shadow", "run beside Slurm, which receives all new jobs");
  auto* active = add("active", "run new jobs of the assigned partitions in FLURM, and all others in Slurm");
  active->add_option("--partitions", options.partitions, "partitions to assign to FLURM")->type_name("NAME,…");
  active->add_option("--nodes", options.nodes, "nodes to assign to FLURM (default: all nodes of the partitions)")
      ->type_name("LIST");
  for (auto* shared : {active, add("primary", "run all new jobs in FLURM; Slurm finishes its existing jobs")})
    shared->add_flag("--separate-limits", options.separate_limits,
                     "accept that each controller counts only its own jobs for licenses and limits");
  auto* take = add("standalone", "stop slurmctld, take over its jobs and serve on its port")->alias("take-over");
  take->add_flag("--address-moves", options.address_moves,
                 "slurmctld is on another host, and you will move its address here afterwards");
  auto* back = add("roll-back", "return all jobs to Slurm and start slurmctld");
  back->add_option("--release", options.release,
                   "Slurm release to write state files for (default: that of the installed slurmctld)")
      ->type_name("24.11");
  back->add_flag("--force", options.force, "use --release although another release is installed")->needs("--release");
  back->add_flag("--offline", options.offline, "read this controller's data directory, if flurmctld does not start");
  back->add_option("--index", options.index, "ignore the log entries after this one")
      ->type_name("N")
      ->needs("--offline");
  for (auto* each : {take, back})
    each->add_option("--start", options.start, "command that starts slurmctld (default: slurmctld -R)")
        ->type_name("COMMAND");
}

/// `flurm log list`, `flurm state`, `flurm replay`: what the log of a controller remembers.
void history_commands(CLI::App& app, int& status) {
  static HistoryOptions options;
  const auto add_where = [](CLI::App* command) {
    command->add_option("--dir", options.local_dir, "directory of a local cluster")->type_name("DIR");
    command->add_option("--data", options.data_dir, "a controller's data directory, or a copy of it")->type_name("DIR");
  };
  auto* log = app.add_subcommand("log", "inspect the Raft log");
  log->require_subcommand(1);
  auto* list = log->add_subcommand("list", "list the retained log entries: index, time, command");
  add_where(list);
  list->add_flag("--long", options.full, "print all fields of each entry");
  list->callback([&] { status = report(log_list(options)); });

  auto* state = app.add_subcommand("state", "print the cluster's state at a past time or log entry, as JSON");
  add_where(state);
  auto* at =
      state->add_option("--at", options.at, "time of the state: 2026-11-21T10:00:00 (local time), or Unix seconds");
  at->type_name("TIME");
  state->add_option("--index", options.index, "print the state after this log entry")->excludes(at);
  state->callback([&] { status = report(state_at(options)); });

  auto* replay = app.add_subcommand("replay", "replay a Raft log, verify its snapshots and print the state hash");
  replay->add_option("DIR", options.data_dir, "a controller's data directory, or a copy of it")->required();
  replay->callback([&] { status = report(replay_log(options)); });
}

void simulate_command(CLI::App& app, int& status) {
  static SimulateOptions options;
  auto* command = app.add_subcommand("simulate", "replay jobs in virtual time, and compare two configurations");
  const auto option = [&](const char* name, const char* type, auto& value, const char* description) {
    return command->add_option(name, value, description)->type_name(type);
  };
  auto* jobs = option("--jobs", "FILE", options.jobs, "output of 'sacct -P' or '--json', or an SWF trace, also packed");
  auto* accounting = command->add_flag("--accounting", options.accounting,
                                       "get jobs, accounts and reservations from flurmdbd or slurmdbd");
  auto* queue = command->add_flag("--queue", options.queue, "simulate the running cluster's current jobs");
  option("--config", "FILE", options.config, "slurm.conf of the baseline (default: that of this cluster)");
  option("--accounts", "FILE", options.accounts, "output of 'sacctmgr dump' or 'sacctmgr -P show qos'");
  option("--reservations", "FILE", options.reservations, "output of 'scontrol show reservation'");
  option("--since", "TIME", options.since, "measure only the jobs submitted from this time on, such as 2026-01-31");
  option("--until", "TIME", options.until, "skip the jobs submitted from this time on");
  option("--compare", "FILE", options.compare, "proposed slurm.conf");
  option("--set", "KEY=VALUE", options.settings, "proposed setting, such as BackfillOrder=shortest");
  option("--compare-accounts", "FILE", options.compare_accounts, "proposed changes to accounts or QOS");
  command->add_flag("--suggest", options.suggests, "try each BackfillOrder on the jobs, and propose the best")
      ->excludes("--compare", "--set", "--compare-accounts");
  option("--trials", "N", options.trials, "repeat with slightly different run times, to show the noise")
      ->check(CLI::Range(1, 100));
  option("--faults", "OPTIONS", options.faults, "inject failures, such as 'nodes=2% fail=30% seed=1'");
  option("--report", "FILE", options.report, "write an HTML report with charts");
  option("--schedule", "FILE", options.schedule, "write each job's start, end and nodes as CSV");
  option("--forecasts", "N", options.forecasts, "check the forecasts of 'flurm explain' for every Nth pending job")
      ->check(CLI::Range(1, 1'000'000));
  command->add_flag("--json", options.json, "print JSON");
  option("--dir", "DIR", options.local_dir, "directory of a local cluster");
  accounting->excludes(jobs)->needs("--since");
  queue->excludes("--jobs", "--accounting", "--config", "--accounts", "--reservations", "--since", "--until",
                  "--compare-accounts", "--forecasts");
  command->callback([&] { status = report(simulate(options)); });
}

void config_plan_command(CLI::App& config, int& status) {
  static PlanOptions options;
  auto* plan =
      config.add_subcommand("plan", "show what 'scontrol reconfigure' would do; exit status 3 if it affects jobs");
  plan->add_option("FILE", options.file, "new slurm.conf (default: the installed file)");
  plan->add_option("--dir", options.local_dir, "directory of a local cluster")->type_name("DIR");
  plan->add_flag("--json", options.json, "print JSON");
  plan->callback([&] {
    const Result<bool> affects_jobs = config_plan(options);
    status = !affects_jobs ? report(fail(affects_jobs.error())) : *affects_jobs ? 3 : 0;
  });
}

void config_version_commands(CLI::App& config, int& status) {
  static VersionOptions options;
  auto* apply = config.add_subcommand("apply", "check a directory of files, show the plan, ask, and put them into force");
  apply->add_option("DIRECTORY", options.directory, "slurm.conf and the files beside it (default: the installed files)");
  apply->add_flag("--prune", options.prunes, "remove what the files lack from the configuration");
  apply->callback([&] { status = report(config_apply(options)); });
  auto* history = config.add_subcommand("history", "list the versions of the configuration");
  history->add_flag("--json", options.json, "print JSON");
  history->callback([&] { status = report(config_history(options)); });
  auto* diff = config.add_subcommand("diff", "compare versions; exit status 3 if they differ");
  diff->add_option("VERSION", options.versions,
                   "two versions, or one and its predecessor (default: the version in force and the installed files)")
      ->expected(0, 2)
      ->check(CLI::Range(1U, kNoVal32));
  diff->callback([&] {
    const Result<bool> differs = config_diff(options);
    status = !differs ? report(fail(differs.error())) : *differs ? 3 : 0;
  });
  auto* rollback = config.add_subcommand("rollback", "show the plan, ask, and return to the files of a version");
  rollback->add_option("VERSION", options.versions, "default: the one before the version in force")
      ->expected(0, 1)
      ->check(CLI::Range(1U, kNoVal32));
  rollback->callback([&] { status = report(config_rollback(options)); });
  auto* write = config.add_subcommand("export", "write the files of a version to a new directory");
  write->add_option("DIRECTORY", options.directory, "directory to create")->required();
  write->add_option("VERSION", options.versions, "default: the version in force")
      ->expected(0, 1)
      ->check(CLI::Range(1U, kNoVal32));
  write->callback([&] { status = report(config_export(options)); });
  for (auto* command : {apply, rollback}) command->add_flag("--yes", options.yes, "do not ask");
  for (auto* command : {apply, history, diff, rollback, write})
    command->add_option("--dir", options.local_dir, "directory of a local cluster")->type_name("DIR");
}

}  // namespace

int run(int argc, char** argv) {
  CLI::App app{"flurm: the FLURM workload manager's own commands, beside those of Slurm", "flurm"};
  use_own_help(app);
  app.set_version_flag("-V,--version", std::string(version_with_commit()))->description("print the version");
  app.require_subcommand(1);
  int status = 0;

  auto* config = app.add_subcommand("config", "check, preview, apply and roll back the configuration");
  config->require_subcommand(1);
  std::string file;
  auto* check = config->add_subcommand("check", "report errors, warnings and unsupported keys in a configuration file");
  check->add_option("FILE", file,
                    "slurm.conf (also checks the files that it uses), slurmdbd.conf, flurm.conf, gres.conf, "
                    "cgroup.conf, topology.conf, acct_gather.conf, job_container.conf, namespace.yaml or oci.conf "
                    "(default: $SLURM_CONF, /etc/slurm/slurm.conf)");
  check->callback([&] { status = config_check(file.empty() ? slurm_conf_path("").value_or("") : file); });

  config_plan_command(*config, status);
  config_version_commands(*config, status);
  simulate_command(app, status);
  observing_commands(app, status);
  wait_command(app, status);
  rerun_command(app, status);
  update_command(app, status);
  report_commands(app, status);
  audit_command(app, status);
  accounts_commands(app, status);
  budget_commands(app, status);
  balance_command(app, status);
  local_commands(app, status);
  cluster_commands(app, status);
  administration_commands(app, status);
  gpu_commands(app, status);
  backup_commands(app, status);
  migrate_commands(app, status);
  history_commands(app, status);
  support_bundle_command(app, status);
  if (const auto ended = check_command(app, {argv + 1, argv + argc})) return *ended;
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    // A job can exit with 2, too.
    return app.exit(error) == 0 ? 0 : app.got_subcommand("wait") ? kWaitFailed : 2;
  }
  return status;
}

}  // namespace flurm::cli
