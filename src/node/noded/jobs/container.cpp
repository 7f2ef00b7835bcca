// noded/jobs/container.cpp — see container.hpp.
#include "noded/jobs/container.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/log.hpp"
#include "exec/environment.hpp"
#include "exec/trusted_dir.hpp"
#include "fmt/format.h"
#include "io/worker.hpp"
#include "noded/context/helper_plan.hpp"
#include "noded/jobs/container_commands.hpp"
#include "noded/jobs/container_config.hpp"

namespace flurm::noded {
namespace {

using exec::FileOperation;

constexpr std::size_t kCleanupBytesMax = 16u << 20;  // of its script, and of its output

io::Deadline container_deadline() { return io::Deadline::in_ms(60'000); }

/// A later run of the job has a directory of its own, for what an earlier one left may still be on its way out.
std::string of_run(std::string directory, const exec::StepKey& step) {
  return step.restart_count == 0 ? directory : fmt::format("{}-run{}", directory, step.restart_count);
}

/// In the spool, as Slurm names it. With ContainerPath it is a link to where that says.
std::string directory_of(const exec::StepKey& step) {
  std::string name = fmt::format("oci-job{:05}-", step.job_id);
  if (step.step_id == kBatchStep)
    name += "batch";
  else if (step.step_id == kInteractiveStep)
    name += "interactive";
  else
    name += fmt::format("{:05}", step.step_id);
  return of_run(std::move(name), step);
}

/// The commands that end the container. Only root can read them, because they may hold the command line.
std::string end_script_of(const exec::StepKey& step) { return directory_of(step) + ".end"; }

struct ContainerFiles {
  std::optional<exec::UserPath> elsewhere;                     ///< ContainerPath
  std::vector<std::pair<std::string, std::string>> contents;  ///< of its directory, by name
  std::string end_script;
};

/// Rewrites the plan. No I/O.
Result<ContainerFiles> plan_container(exec::StepLaunch& plan, const std::string& users_config, const exec::UserPath& bundle,
                                      const conf::OciConf& conf, const exec::TrustedDir& spool) {
  ContainerFiles files;
  ContainerNames names{.plan = plan, .directory = spool.path(directory_of(plan.key))};
  if (!conf.container_path.empty()) {
    FLURM_TRY(std::string elsewhere, names.fill(conf.container_path));
    while (elsewhere.ends_with('/')) elsewhere.pop_back();
    elsewhere = of_run(std::move(elsewhere), plan.key);
    if (elsewhere != names.directory) files.elsewhere = names.directory = elsewhere;
  }
  exec::TaskLaunch& task = plan.tasks.front();
  exec::Environment env(plan.env);
  env.merge(task.env);
  std::ranges::move(std::exchange(plan.arguments, {}), std::back_inserter(task.argv));
  FLURM_TRY(ContainerConfig config, container_config(users_config, std::string(bundle.text()), task.argv, env.entries(),
                                                     plan.key.step_id == kBatchStep));
  files.contents.emplace_back("config.json", std::move(config.text));
  if (conf.create_env_file) {
    std::string& environment = files.contents.emplace_back("environment", "").second;
    for (const std::string& entry : env.entries()) environment.append(entry).push_back(conf.env_file_separator);
  }
  names.root = config.root;
  names.command = config.command;
  FLURM_TRY(const std::string run, container_run_command(conf, names));
  FLURM_TRY(files.end_script, container_cleanup_command(conf, names));
  plan.work_dir = names.directory;
  task.argv = {"/bin/sh", "-c", run};
  return files;
}

Result<void> write_to_spool(const exec::TrustedDir& spool, const exec::StepLaunch& plan, const ContainerFiles& files) {
  FLURM_TRY_VOID(spool.replace_file(end_script_of(plan.key), files.end_script, 0600));
  if (files.elsewhere) return {};
  const exec::FileOwner owner{plan.user.uid, plan.user.gid};
  FLURM_TRY(exec::TrustedDir directory, spool.create_directory(directory_of(plan.key), 0700));
  for (const auto& [name, text] : files.contents) FLURM_TRY_VOID(directory.write_new_file(name, text, 0600, owner));
  return std::move(directory).give_to(owner);
}

io::Task<Result<exec::FileResponse>> container_request(JobHelper& helper, exec::FileRequest request) {
  const exec::UserPath path = request.path;
  auto asking = helper.request(std::move(request), container_deadline());
  auto response = co_await asking;
  if (!response) co_return fail(Errc::io, "{}: {}", path.text(), response.error().text);
  co_return response;
}

/// A directory that exists already is not ours, and gets no link, so it is not removed.
io::Task<Result<void>> write_elsewhere(JobHelper& helper, const exec::TrustedDir& spool, exec::StepKey step,
                                       ContainerFiles files) {
  auto making = container_request(helper, {.operation = FileOperation::make_directory, .path = *files.elsewhere, .mode = 0700});
  if (const auto made = co_await making; !made) co_return fail(made.error());
  if (auto linked = spool.create_link(directory_of(step), std::string(files.elsewhere->text())); !linked) co_return linked;
  for (auto& [name, text] : files.contents) {
    const exec::UserPath path = fmt::format("{}/{}", files.elsewhere->text(), name);
    auto creating = container_request(helper, {.operation = FileOperation::create, .path = path});
    if (const auto created = co_await creating; !created) co_return fail(created.error());
    auto appending = helper.append(std::move(text), container_deadline());
    if (const auto appended = co_await appending; !appended)
      co_return fail(Errc::io, "{}: {}", path.text(), appended.error().text);
    auto closing = container_request(helper, {.operation = FileOperation::close, .path = path});
    if (const auto closed = co_await closing; !closed) co_return fail(closed.error());
  }
  co_return Result<void>{};
}

void log_container_error(const exec::StepKey& step, const std::string& error) {
  log(Level::error, "noded.container", {{"job_id", step.job_id}, {"error", error}});
}

/// What ContainerPath names is the user's affair alone: the way there may lead through directories of theirs.
io::Task<void> remove_container_files(NodeContext& node, const exec::TrustedDir& spool, exec::StepKey step,
                                      exec::HelperLaunch launch) {
  if (!spool.contains(directory_of(step)) && !spool.contains(end_script_of(step))) co_return;
  if (const Result<std::string> elsewhere = spool.read_link(directory_of(step))) {
    auto helper = node.helpers.start(node.setup.supervisor_program, launch, true);
    Result<exec::FileResponse> removed = helper ? Result<exec::FileResponse>() : fail(helper.error());
    if (helper) {
      auto removing = container_request(*helper, {.operation = FileOperation::remove_tree, .path = *elsewhere});
      removed = co_await removing;
    }
    if (!removed) log_container_error(step, removed.error().text);
  }
  auto removing = io::on_slow_worker(node.loop, [&]() -> Result<void> {
    FLURM_TRY_VOID(spool.remove_tree(directory_of(step)));
    return spool.remove(end_script_of(step));  // last: without it, a script in the directory would count
  });
  if (const Result<void> removed = co_await removing; !removed) log_container_error(step, removed.error().text);
}

io::Task<void> run_container_cleanup(NodeContext& node, const exec::TrustedDir& spool, exec::StepKey step,
                                     exec::HelperLaunch launch) {
  launch.program = "/bin/sh";
  launch.env = {"PATH=/usr/local/bin:/usr/bin:/bin:/usr/local/sbin:/usr/sbin:/sbin"};
  if (const Result<std::string> script = spool.read_file(end_script_of(step), kCleanupBytesMax))
    launch.argv = {"sh", "-c", *script};
  else
    launch.argv = {"sh", spool.path(directory_of(step)) + "/end"};  // release 0.1 started this step
  auto shell = node.helpers.start(node.setup.supervisor_program, launch, true);
  if (!shell) co_return log_container_error(step, shell.error().text);
  auto running = shell->run("container", kCleanupBytesMax, container_deadline());
  std::ignore = co_await running;
}

io::Task<Result<void>> write_container(NodeContext& node, const exec::TrustedDir& spool, exec::StepLaunch& plan,
                                       const exec::HelperLaunch& launch, const exec::UserPath& bundle,
                                       const conf::OciConf& conf) {
  if (node.is_terminating(plan.key.job_id)) co_return fail(Errc::already_done, "the job is terminating");
  auto helper = node.helpers.start(node.setup.supervisor_program, launch);
  if (!helper) co_return fail(helper.error());
  auto reading = container_request(
      *helper,
      {.operation = FileOperation::read, .path = fmt::format("{}/config.json", bundle.text()), .size = exec::kFileDataMax});
  const auto users_config = co_await reading;
  if (!users_config) co_return fail(users_config.error());
  auto planning = io::on_slow_worker(node.loop, [&]() -> Result<ContainerFiles> {
    FLURM_TRY(ContainerFiles files, plan_container(plan, users_config->data, bundle, conf, spool));
    FLURM_TRY_VOID(write_to_spool(spool, plan, files));
    return files;
  });
  Result<ContainerFiles> files = co_await planning;
  if (!files) co_return fail(files.error());
  if (!files->elsewhere) co_return Result<void>{};
  auto writing = write_elsewhere(*helper, spool, plan.key, std::move(*files));
  co_return co_await writing;
}

}  // namespace

io::Task<Result<exec::StepLaunch>> put_in_container(NodeContext& node, exec::StepLaunch plan, exec::UserPath bundle,
                                                    conf::OciConf conf) {
  if (plan.tasks.size() != 1)
    co_return fail(Errc::bad_task_count, "a container step must have one task per node, not {}", plan.tasks.size());
  const auto spool = exec::TrustedDir::open_configured(node.setup.settings.spool_directory);
  if (!spool) co_return fail(spool.error());
  const auto launch = plan_helper(node, plan.user, plan.key.job_id);
  if (!launch) co_return fail(launch.error());
  auto clearing = remove_container_files(node, *spool, plan.key, *launch);  // of a run before this one
  co_await clearing;
  auto writing = write_container(node, *spool, plan, *launch, bundle, conf);
  const Result<void> written = co_await writing;
  if (written) co_return plan;
  auto undoing = remove_container_files(node, *spool, plan.key, *launch);
  co_await undoing;
  co_return fail(written.error());
}

io::Task<void> remove_container(NodeContext& node, exec::StepKey step, std::uint32_t uid, std::uint32_t gid) {
  const auto spool = exec::TrustedDir::open_configured(node.setup.settings.spool_directory);
  if (!spool || !spool->contains(directory_of(step))) co_return;
  const std::shared_ptr<void> reservation = node.helpers.reserve(step.job_id);
  // Not from the name service, whose outage would keep the job.
  exec::Identity user{.uid = uid, .gid = gid};
  if (const NodeJobPtr job = node.jobs.find(step.job_id); job && job->facts.credential && job->facts.credential->id.uid == uid)
    user.gids = job->facts.credential->id.gids;
  const auto launch = plan_helper(node, std::move(user), step.job_id);
  if (!launch) co_return log_container_error(step, launch.error().text);
  auto cleaning = run_container_cleanup(node, *spool, step, *launch);
  co_await cleaning;
  auto removing = remove_container_files(node, *spool, step, *launch);
  co_await removing;
}

}  // namespace flurm::noded
