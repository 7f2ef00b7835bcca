// noded/context/node_cgroups.cpp — see node_cgroups.hpp.
#include "noded/context/node_cgroups.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <tuple>

#include "base/log.hpp"
#include "conf/confinement.hpp"
#include "conf/lines.hpp"
#include "exec/cgroup_files.hpp"
#include "exec/plugstack.hpp"
#include "exec/process_handle.hpp"
#include "exec/spawn.hpp"
#include "io/clock.hpp"
#include "noded/context/node_context.hpp"
#include "noded/context/systemd_scope.hpp"

namespace flurm::noded {
namespace {

/// Between attempts to set up cgroups that no limit depends on.
constexpr std::uint64_t kCgroupRetryMs = 60'000;
/// For step daemons to record the end of their steps, after KillWait.
constexpr std::uint64_t kScopeStopSlackS = 15;

std::string own_service() {
  const std::string path = systemd_cgroup_of("self");
  const std::string unit = path.substr(path.rfind('/') + 1);
  return unit.ends_with(".service") && (unit.contains("flurmnd") || unit.contains("slurmd")) ? unit : "";
}

/// v1, CgroupAutomount.
void mount_controller(const std::string& directory, const char* controller) {
  const bool created = mkdir(directory.c_str(), 0755) == 0;
  if (mount("cgroup", directory.c_str(), "cgroup", MS_NOSUID | MS_NODEV | MS_NOEXEC, controller) != 0 && created)
    rmdir(directory.c_str());
}

/// v2. The root of a container's cgroup namespace cannot pass controllers on while it has processes.
void vacate_container_root(const std::string& root) {
  if (exec::read_cgroup(root, "cgroup.type").empty()) return;  // the real root
  for (const pid_t pid : exec::cgroup_members(root))
    if (exec::create_cgroups(root, "system")) std::ignore = exec::move_to_cgroup(root + "/system", pid);
}

/// v2. from_root: in all ancestors of the scope as well.
bool enable_for_jobs(CgroupTree& tree, std::string_view controller, bool from_root) {
  const std::vector<std::string> one{std::string(controller)};
  const std::vector<std::string> chain = exec::cgroup_chain(tree.path.root, tree.path.base);
  if (from_root) {
    std::ignore = exec::enable_controllers(tree.path.root, one);
    for (const std::string& directory : chain) std::ignore = exec::enable_controllers(directory, one);
  }
  if (!exec::enable_controllers(chain.back(), one)) return false;
  tree.controllers.push_back(one.front());
  return true;
}

void warn_about_cgroups(const std::string& problem) { log(Level::warn, "noded.cgroup_setup", {{"problem", problem}}); }

/// A limit without its controller is an error.
Result<void> check_controllers(const CgroupTree& tree, const conf::Confinement& wanted) {
  const bool is_v1 = tree.path.version == exec::CgroupVersion::v1;
  const auto require = [&](bool is_needed, std::string_view controller) -> Result<void> {
    if (!is_needed || std::ranges::count(tree.controllers, controller) != 0) return {};
    return fail(Errc::node_setup_environment, "the {} controller is not available in {}", controller,
                exec::cgroup_child(tree.path.root, is_v1 ? "" : tree.path.base));
  };
  FLURM_TRY_VOID(require(is_v1 && wanted.uses_cgroups(), "freezer"));
  FLURM_TRY_VOID(require(is_v1 && wanted.devices, "devices"));
  FLURM_TRY_VOID(require(wanted.cores, "cpuset"));
  FLURM_TRY_VOID(require(wanted.memory, "memory"));
  for (const auto& found : {require(wanted.accounting, "memory"), require(is_v1 && wanted.accounting, "cpuacct")})
    if (!found) warn_about_cgroups(found.error().text + "; jobacct_gather/cgroup reads /proc instead");
  return {};
}

}  // namespace

void NodeCgroups::configure() {
  tree_ = set_up();
  retry_at_ms_ = io::monotonic_ms() + kCgroupRetryMs;
  if (tree_) return;
  if (conf::confinement_of(setup_.config, setup_.settings.cgroup).has_limits())
    log(Level::error, "noded.cgroup_setup", {{"problem", tree_.error().text + "; jobs cannot be launched"}});
  else if (setup_.settings.cgroup.plugin != "disabled")
    warn_about_cgroups(tree_.error().text + "; jobs run without cgroups");
}

const Result<CgroupTree>& NodeCgroups::tree() {
  const bool is_due = tree_ ? !std::ranges::all_of(tree_->supervisor_cgroups, exec::is_cgroup)
                            : conf::confinement_of(setup_.config, setup_.settings.cgroup).has_limits() ||
                                  retry_at_ms_ <= io::monotonic_ms();
  if (is_due) configure();
  return tree_;
}

Result<CgroupTree> NodeCgroups::set_up() {
  const conf::CgroupConf& cgroup = setup_.settings.cgroup;
  const conf::Confinement wanted = conf::confinement_of(setup_.config, cgroup);
  if (cgroup.plugin == "disabled") return fail(Errc::node_setup_environment, "CgroupPlugin=disabled");
  service_ = own_service();
  CgroupTree tree;
  // Even without a cgroup plugin, jobs must not stay in the daemon's service.
  if (!wanted.uses_cgroups() && (service_.empty() || !uses_systemd())) return tree;
  tree.path.root = cgroup.mountpoint;
  tree.path.version = exec::cgroup_version_at(cgroup.mountpoint);
  const bool is_v2 = tree.path.version == exec::CgroupVersion::v2;
  if (cgroup.plugin == (is_v2 ? "cgroup/v1" : "cgroup/v2"))
    return fail(Errc::node_setup_environment, "CgroupPlugin={}, but that version is not mounted at {}", cgroup.plugin,
                cgroup.mountpoint);
  if (!lock_) claim_name();
  FLURM_TRY_VOID(is_v2 ? set_up_v2(tree) : set_up_v1(tree));
  FLURM_TRY_VOID(check_controllers(tree, wanted));
  return tree;
}

/// Job IDs are unique only in one cluster, so two daemons on a host must not share a tree.
void NodeCgroups::claim_name() {
  const std::string& node = setup_.facts.node_name;
  name_ = setup_.shares_machine ? node : "";
  for (int next = 2;; ++next) {
    lock_path_ = fmt::format("/run/flurmnd-cgroup{}{}.lock", name_.empty() ? "" : "-", name_);
    lock_ = exec::Fd(open(lock_path_.c_str(), O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
    if (!lock_ || flock(lock_.get(), LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK) return;
    name_ = fmt::format("{}_{}", node, next);
  }
}

Result<void> NodeCgroups::set_up_v1(CgroupTree& tree) {
  const conf::CgroupConf& cgroup = setup_.settings.cgroup;
  tree.path.base = name_.empty() ? "slurm" : "slurm_" + name_;
  for (const char* controller : exec::kCgroupV1Controllers) {
    const std::string directory = exec::cgroup_child(tree.path.root, controller);
    if (cgroup.automount && !exec::is_cgroup(directory)) mount_controller(directory, controller);
    if (exec::is_cgroup(directory)) tree.controllers.emplace_back(controller);
  }
  if (!cgroup.enable_extra_controllers.empty()) warn_about_cgroups("EnableExtraControllers needs cgroup v2");
  if (service_.empty() || !uses_systemd()) return {};
  // No limit depends on the scope here: it only tells systemd that jobs are not part of the service.
  if (const auto created = create_scope(tree.path.root + "/systemd"); !created)
    warn_about_cgroups(created.error().text);
  for (const char* hierarchy : {"systemd", "unified", "pids"}) {
    std::string directory = fmt::format("{}/{}/{}", tree.path.root, hierarchy, scope_cgroup());
    if (exec::is_cgroup(directory)) tree.supervisor_cgroups.push_back(std::move(directory));
  }
  return {};
}

Result<void> NodeCgroups::set_up_v2(CgroupTree& tree) {
  const conf::CgroupConf& cgroup = setup_.settings.cgroup;
  const conf::Confinement wanted = conf::confinement_of(setup_.config, cgroup);
  tree.path.base = scope_cgroup();
  bool is_delegated = uses_systemd();
  if (const auto created = is_delegated ? create_scope(tree.path.root) : Result<void>{}; !created) {
    if (!cgroup.ignore_systemd_on_failure) return fail(created.error());
    warn_about_cgroups(created.error().text + "; creating its cgroup directly (IgnoreSystemdOnFailure)");
    is_delegated = false;
  }
  const std::string scope = exec::cgroup_child(tree.path.root, tree.path.base), system = scope + "/system";
  FLURM_TRY_VOID(exec::create_cgroups(tree.path.root, tree.path.base + "/system"));
  for (const pid_t pid : exec::cgroup_members(scope)) FLURM_TRY_VOID(exec::move_to_cgroup(system, pid));
  tree.supervisor_cgroups = {system};
  if (!wanted.uses_cgroups()) return {};

  // The ancestors of a scope are systemd's, and are changed only on request.
  const bool owns_ancestors = !is_delegated && (wanted.has_limits() || wanted.accounting);
  if (owns_ancestors) vacate_container_root(tree.path.root);
  for (const char* controller : {"cpuset", "cpu", "memory"})
    enable_for_jobs(tree, controller, cgroup.enable_controllers || owns_ancestors);
  for (const std::string_view controller : conf::split_list(cgroup.enable_extra_controllers))
    if (!enable_for_jobs(tree, controller, cgroup.enable_controllers))
      warn_about_cgroups(fmt::format("EnableExtraControllers: {} is not available in {}", controller, scope));
  if (cgroup.memory_swappiness != kNoVal64) warn_about_cgroups("MemorySwappiness has no effect with cgroup v2");
  return {};
}

bool NodeCgroups::uses_systemd() const {
  const conf::CgroupConf& cgroup = setup_.settings.cgroup;
  const bool is_systemds = cgroup.mountpoint == "/sys/fs/cgroup" || cgroup.mountpoint == "/sys/fs/cgroup/";
  return !cgroup.ignore_systemd && is_systemds && geteuid() == 0 && host_runs_systemd();
}

std::string NodeCgroups::scope_name() const { return name_ + (name_.empty() ? "" : "_") + "slurmstepd.scope"; }

std::string NodeCgroups::scope_cgroup() const {
  // In a container without a cgroup namespace, systemd's tree starts below the root.
  const std::string init = systemd_cgroup_of("1");
  const std::string top = uses_systemd() && init.ends_with("/init.scope") ? init.substr(1, init.rfind('/')) : "";
  return top + slice_cgroup(setup_.settings.cgroup.slice) + "/" + scope_name();
}

/// A scope that has processes is reused, whether a flurmnd or a slurmd created it.
Result<void> NodeCgroups::create_scope(const std::string& hierarchy) {
  const std::string scope = exec::cgroup_child(hierarchy, scope_cgroup());
  if (!exec::cgroup_processes(scope).empty()) return {};
  exec::remove_cgroups(scope.substr(0, scope.rfind('/')), scope_name());  // left over from IgnoreSystemd
  // `flurm local down` recognizes the processes of its cluster by their environment.
  FLURM_TRY(const pid_t pid,
            exec::spawn({.program = "/bin/sleep", .argv = {"sleep", "infinity"}, .env = exec::plugin_environment()}));
  placeholder_ = pid;
  children_.watch(pid, [this, pid](int, const rusage&) {
    if (placeholder_ == pid) placeholder_ = 0;
  });
  const conf::CgroupConf& cgroup = setup_.settings.cgroup;
  Result<void> started = start_scope({.name = scope_name(),
                                      .slice = cgroup.slice,
                                      .pid = pid,
                                      .daemon_unit = service_,
                                      .stop_timeout_s = setup_.config.kill_wait + kScopeStopSlackS});
  for (const std::uint64_t since = io::monotonic_ms(); started; usleep(2000)) {
    if (!exec::cgroup_members(scope).empty()) return {};
    if (io::monotonic_ms() - since >= cgroup.systemd_timeout_ms)
      started = fail(Errc::timed_out, "not ready after SystemdTimeout={} ms", cgroup.systemd_timeout_ms);
  }
  // A slow systemd still starts the scope, and the next attempt finds it.
  if (started.error().code != Errc::timed_out) exec::signal_child(pid, SIGKILL);
  return fail(Errc::node_setup_environment, "systemd did not start {}: {}", scope_name(), started.error().text);
}

void NodeCgroups::limit_daemon(bool has_unconfined_steps) {
  const bool constrains = conf::confinement_of(setup_.config, setup_.settings.cgroup).memory;
  const std::uint64_t bytes = constrains ? setup_.settings.mem_spec_limit_mib << 20 : 0;
  if (bytes == 0) {
    if (!limit_file_.empty())
      std::ignore = exec::write_kernel_file(limit_file_, limit_file_.ends_with(".max") ? "max" : "-1");
    limit_file_.clear();
    return;
  }
  if (limit_file_.empty() && (has_unconfined_steps || !tree_)) return;
  auto applied = limit_file_.empty() ? enter_own_cgroup() : Result<void>{};
  if (applied) applied = exec::write_kernel_file(limit_file_, std::to_string(bytes));
  if (!applied && !limit_failed_)
    warn_about_cgroups("MemSpecLimit does not limit this daemon: " + applied.error().text);
  limit_failed_ = !applied;
}

/// Gives the daemon a memory cgroup that it shares with no other service, and sets limit_file_.
Result<void> NodeCgroups::enter_own_cgroup() {
  const exec::CgroupPath& path = tree_->path;
  const bool is_v2 = path.version == exec::CgroupVersion::v2;
  if (is_v2 && !service_.empty()) {
    limit_file_ = path.root + systemd_cgroup_of("self") + "/memory.max";
    return {};
  }
  const std::string top = is_v2 ? path.root : path.root + "/memory", own = path.base + (is_v2 ? "/slurmd" : "/system");
  FLURM_TRY_VOID(exec::create_cgroups(top, own));
  FLURM_TRY_VOID(exec::move_to_cgroup(exec::cgroup_child(top, own), 0));
  limit_file_ = fmt::format("{}/{}/{}", top, own, is_v2 ? "memory.max" : "memory.limit_in_bytes");
  return {};
}

void NodeCgroups::release() {
  if (lock_) unlink(lock_path_.c_str());
  if (!tree_ || tree_->path.base.empty()) return;
  const exec::CgroupPath& path = tree_->path;
  if (path.version == exec::CgroupVersion::v1) {
    const std::string system = fmt::format("{}/memory/{}/system", path.root, path.base);
    if (std::ranges::count(exec::cgroup_members(system), getpid()) != 0)
      std::ignore = exec::move_to_cgroup(path.root + "/memory", 0);
    rmdir(system.c_str());
    for (const std::string& controller : tree_->controllers)
      rmdir(fmt::format("{}/{}/{}", path.root, controller, path.base).c_str());
    return;
  }
  // A service keeps its scope: exporters expect it on an idle node, and a restart would race with its removal.
  if (!service_.empty()) return;
  const std::vector<pid_t> left = exec::cgroup_processes(exec::cgroup_child(path.root, path.base));
  if (left.empty()) exec::remove_cgroups(path.root, path.base);
  if (left == std::vector{placeholder_}) exec::signal_child(placeholder_, SIGKILL);
}

}  // namespace flurm::noded
