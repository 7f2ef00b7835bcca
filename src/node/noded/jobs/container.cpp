// noded/jobs/container.cpp — see container.hpp.
#include "noded/jobs/container.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <iterator>
#include <optional>
#include <utility>

#include "base/log.hpp"
#include "exec/as_user.hpp"
#include "exec/environment.hpp"
#include "exec/fd.hpp"
#include "fmt/format.h"
#include "io/worker.hpp"
#include "noded/context/scripts.hpp"
#include "noded/jobs/container_config.hpp"

namespace flurm::noded {
namespace {

constexpr std::size_t kConfigMax = 4u << 20;
constexpr std::uint64_t kCleanUpMs = 60'000;

/// A later run of the job has a directory of its own, for what an earlier one left may still be on its way out.
std::string of_run(std::string directory, const exec::StepKey& step) {
  return step.restart_count == 0 ? directory : fmt::format("{}-run{}", directory, step.restart_count);
}

/// As Slurm names it. With ContainerPath it is a link to where that says.
std::string directory_of(const std::string& spool, const exec::StepKey& step) {
  std::string name = fmt::format("{}/oci-job{:05}-", spool, step.job_id);
  if (step.step_id == kBatchStep)
    name += "batch";
  else if (step.step_id == kInteractiveStep)
    name += "interactive";
  else
    name += fmt::format("{:05}", step.step_id);
  return of_run(std::move(name), step);
}

/// The commands that end a container run outside the job's limits, so they stand where its user cannot change them.
std::string end_script_of(const std::string& directory) { return directory + ".end"; }

/// What ContainerPath names is the user's affair alone: the way there may lead through directories of theirs, where
/// root would follow links. What is not there is gone already.
void remove_directory(const std::string& directory, const exec::Identity& user) {
  std::error_code error;
  const std::filesystem::path elsewhere = std::filesystem::read_symlink(directory, error);
  if (!elsewhere.empty()) {
    const exec::AsUser rights(user);
    if (rights.ready()) std::filesystem::remove_all(elsewhere, error);
  }
  std::filesystem::remove_all(directory, error);
}

/// Makes `directory`, with a link to it where it is not the container's `own` one. What is there already is not ours.
Result<void> make_directory(const std::string& own, const std::string& directory, const exec::Identity& user) {
  remove_directory(own, user);  // of a run before this one
  {
    std::optional<exec::AsUser> rights;
    if (directory != own) rights.emplace(user);
    if (rights && !rights->ready()) return fail(Errc::eperm, "cannot switch to user {}", user.name);
    if (mkdir(directory.c_str(), 0750) != 0) return fail(Errc::io, "{}: {}", directory, std::strerror(errno));
  }
  if (directory != own && symlink(directory.c_str(), own.c_str()) != 0)
    return fail(Errc::io, "{}: {}", own, std::strerror(errno));
  return {};
}

std::string in_quotes(std::string_view word) {
  std::string out = "'";
  for (const char c : word) {
    if (c == '\'')
      out += "'\"'\"'";
    else
      out += c;
  }
  return out + "'";
}

/// What oci.conf's commands stand for in one step.
struct Names {
  const exec::StepLaunch& plan;
  std::string directory, root;
  std::vector<std::string> command;

  Result<std::string> fill(const std::string& pattern) const {
    std::string out;
    for (std::size_t i = 0; i < pattern.size(); ++i) {
      if (pattern[i] != '%') {
        out += pattern[i];
        continue;
      }
      const char what = ++i < pattern.size() ? pattern[i] : '\0';
      switch (what) {
        case '%':
          out += '%';
          break;
        case '@':
          for (const std::string& word : command) {
            if (&word != &command.front()) out += ' ';
            out += in_quotes(word);
          }
          break;
        case 'b':
          out += directory;
          break;
        case 'e':
          out += directory + "/environment";
          break;
        case 'j':
          out += std::to_string(plan.key.job_id);
          break;
        case 'n':
          out += plan.node_name;
          break;
        case 'r':
          out += in_quotes(root);  // the user's word
          break;
        case 's':
          out += std::to_string(plan.key.step_id);
          break;
        case 't':
          out += '0';
          break;
        case 'u':
          out += plan.user.name;
          break;
        case 'U':
          out += std::to_string(plan.user.uid);
          break;
        default:
          return fail(Errc::einval, "oci.conf: unsupported pattern %{} in \"{}\"", what, pattern);
      }
    }
    return out;
  }
};

/// One command for /bin/sh, which is the task: the container from its beginning to its end.
Result<std::string> life_of(const conf::OciConf& conf, const Names& names) {
  if (!conf.run.empty()) return names.fill(conf.run);
  FLURM_TRY(const std::string create, names.fill(conf.create));
  FLURM_TRY(const std::string start, names.fill(conf.start));
  FLURM_TRY(const std::string query, names.fill(conf.query));
  // The runtime is asked again and again, for it tells of nothing by itself.
  const std::string is = "case $(" + query + " 2>/dev/null | tr -d '[:space:]') in *'\"status\":\"";
  return fmt::format(
      "{0} || exit $?\nn=0; until {2}created\"'*) true;; *) false;; esac; do n=$((n+1)); [ $n -lt 100 ] || exit 1; "
      "sleep "
      "0.1; done\n{1}\nstatus=$?\nwhile {2}running\"'*) true;; *) false;; esac; do sleep 0.1; done\nexit $status\n",
      create, start, is);
}

/// What ends and forgets a container that may be there still.
Result<std::string> end_of(const conf::OciConf& conf, const Names& names) {
  FLURM_TRY(const std::string query, names.fill(conf.query.empty() ? "true" : conf.query));
  FLURM_TRY(const std::string kill, names.fill(conf.kill.empty() ? "true" : conf.kill));
  FLURM_TRY(const std::string remove, names.fill(conf.remove.empty() ? "true" : conf.remove));
  return fmt::format("{} >/dev/null 2>&1 || exit 0\n{} >/dev/null 2>&1\n{} >/dev/null 2>&1\nexit 0\n", query, kill,
                     remove);
}

/// The bundle's own config.json, read with the user's rights.
Result<std::string> read_bundle(const std::string& bundle, const exec::Identity& user) {
  const exec::AsUser rights(user);
  if (!rights.ready()) return fail(Errc::eperm, "cannot switch to user {}", user.name);
  return exec::read_file(bundle + "/config.json", kConfigMax);
}

Result<void> write_new(const std::string& path, std::string_view text, mode_t mode, uid_t uid, gid_t gid) {
  const exec::Fd file(open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (!file || !exec::write_all(file.get(), text) || fchmod(file.get(), mode) != 0 ||
      (geteuid() == 0 && fchown(file.get(), uid, gid) != 0))
    return fail(Errc::io, "{}: {}", path, std::strerror(errno));
  return {};
}

}  // namespace

Result<void> put_in_container(exec::StepLaunch& plan, const std::string& bundle, const conf::OciConf& conf,
                              const std::string& spool) {
  if (plan.tasks.size() != 1)
    return fail(Errc::bad_task_count, "a container step must have one task per node, not {}", plan.tasks.size());
  exec::TaskLaunch& task = plan.tasks.front();
  FLURM_TRY(const std::string users_config, read_bundle(bundle, plan.user));
  const std::string own = directory_of(spool, plan.key);
  Names names{.plan = plan, .directory = own};
  if (!conf.container_path.empty()) {
    FLURM_TRY(std::string elsewhere, names.fill(conf.container_path));
    while (elsewhere.ends_with('/')) elsewhere.pop_back();
    names.directory = of_run(std::move(elsewhere), plan.key);
  }
  exec::Environment env(plan.env);
  env.merge(task.env);
  std::ranges::move(std::exchange(plan.arguments, {}), std::back_inserter(task.argv));
  std::string environment;
  for (const std::string& entry : env.entries()) environment.append(entry).push_back(conf.env_file_separator);
  FLURM_TRY(const ContainerConfig config,
            container_config(users_config, bundle, task.argv, env.entries(), plan.key.step_id == kBatchStep));
  names.root = config.root;
  names.command = config.command;
  FLURM_TRY(const std::string life, life_of(conf, names));
  FLURM_TRY(const std::string end, end_of(conf, names));

  unlink(end_script_of(own).c_str());  // of a run before this one
  FLURM_TRY_VOID(write_new(end_script_of(own), end, 0640, 0, plan.user.gid));
  if (auto made = make_directory(own, names.directory, plan.user); !made) {
    unlink(end_script_of(own).c_str());
    return made;
  }
  std::optional<exec::AsUser> rights;
  if (names.directory != own) rights.emplace(plan.user);
  if (rights && !rights->ready()) return fail(Errc::eperm, "cannot switch to user {}", plan.user.name);
  const uid_t owner = rights ? plan.user.uid : 0;
  FLURM_TRY_VOID(write_new(names.directory + "/config.json", config.text, 0640, owner, plan.user.gid));
  if (conf.create_env_file) {
    FLURM_TRY_VOID(write_new(names.directory + "/environment", environment, 0640, owner, plan.user.gid));
  }
  if (geteuid() == 0 && chown(names.directory.c_str(), plan.user.uid, plan.user.gid) != 0)
    return fail(Errc::io, "{}: {}", names.directory, std::strerror(errno));
  plan.work_dir = names.directory;
  task.argv = {"/bin/sh", "-c", life};
  return {};
}

io::Task<void> remove_container(io::Loop& loop, io::ChildWatch& children, std::string spool, exec::StepKey step,
                                std::uint32_t uid, std::uint32_t gid) {
  const std::string directory = directory_of(spool, step);
  if (faccessat(AT_FDCWD, directory.c_str(), F_OK, AT_SYMLINK_NOFOLLOW) != 0) co_return;
  std::string script = end_script_of(directory);
  if (access(script.c_str(), F_OK) != 0) script = directory + "/end";  // release 0.1 started this step
  ScriptCall call{.kind = "container", .program = "/bin/sh", .argv = {"sh", script}};
  if (geteuid() == 0) {
    call.program = "/usr/bin/setpriv";
    call.argv = {"setpriv", fmt::format("--reuid={}", uid), fmt::format("--regid={}", gid), "--clear-groups", "/bin/sh", script};
  }
  call.env.set("PATH", "/usr/local/bin:/usr/bin:/bin:/usr/local/sbin:/usr/sbin:/sbin");
  call.timeout_ms = kCleanUpMs;
  auto running = run_script(loop, children, std::move(call));
  (void)co_await running;
  auto removing = io::on_slow_worker(loop, [directory, uid, gid] {
    remove_directory(directory, {.uid = uid, .gid = gid, .gids = {}, .name = {}});
    // While the directory is there, a missing script would make the one in it count.
    if (faccessat(AT_FDCWD, directory.c_str(), F_OK, AT_SYMLINK_NOFOLLOW) != 0) unlink(end_script_of(directory).c_str());
    return true;
  });
  (void)co_await removing;
}

}  // namespace flurm::noded
