// exec/job_space.cpp — see job_space.hpp.
#include "exec/job_space.hpp"

#include <fcntl.h>
#include <linux/magic.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <filesystem>
#include <thread>

#include "exec/process_namespaces.hpp"
#include "exec/space_mounts.hpp"
#include "exec/spawn.hpp"
#include "fmt/format.h"

namespace flurm::exec {
namespace {

constexpr std::uint32_t kInitScriptS = 10;
/// In the job's directory: links to its directories below other base paths.
constexpr std::string_view kBackingLink = ".backing";
constexpr std::string_view kShm = "/dev/shm";  // always a file system of its own

Error trouble(std::string_view what) {
  return {Errc::node_setup_environment, fmt::format("{}: {}", what, std::strerror(errno))};
}

std::string place_of(const std::string& base, std::uint32_t job_id) { return fmt::format("{}/{}", base, job_id); }

bool holds_namespace(int fd) {
  struct statfs about {};
  return fstatfs(fd, &about) == 0 && about.f_type == NSFS_MAGIC;
}

Fd open_namespace(const std::string& path) {
  Fd fd(open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_CLOEXEC));
  return fd && holds_namespace(fd.get()) ? std::move(fd) : Fd{};
}

/// A base path may be writable by all.
bool is_roots_directory(const std::string& path) {
  struct stat about{};
  return lstat(path.c_str(), &about) == 0 && S_ISDIR(about.st_mode) && about.st_uid == 0;
}

SpaceMount mount_of(const StepSpace& space, std::size_t index) {
  return index < space.mounts.size() ? space.mounts[index] : SpaceMount{};
}

std::string backing_link(const std::string& private_dir, std::size_t index) {
  return fmt::format("{}/../{}{}", private_dir, kBackingLink, index);
}

/// What the job sees as that directory; empty for a tmpfs.
std::string source_of(const StepSpace& space, std::size_t index, const std::string& private_dir) {
  const SpaceMount how = mount_of(space, index);
  std::string name = space.directories[index];
  if (how.tmpfs || name == kShm) return {};
  std::ranges::replace(name, '/', '_');
  return fmt::format("{}/{}", how.base.empty() ? private_dir : backing_link(private_dir, index), name);
}

Result<void> make_directory(const std::string& path, mode_t mode) {
  if (mkdir(path.c_str(), mode) != 0 && errno != EEXIST) return std::unexpected(trouble(path));
  return {};
}

Result<void> make_base(const std::string& base) {
  for (std::size_t slash = base.find('/', 1); slash != std::string::npos; slash = base.find('/', slash + 1))
    FLURM_TRY_VOID(make_directory(base.substr(0, slash), 0755));
  return make_directory(base, 0755);
}

Result<void> run_space_script(const SpawnSpec& script, std::uint64_t timeout_s) {
  if (script.program.empty()) return {};
  FLURM_TRY(const pid_t pid, spawn(script));
  int status = -1;
  for (std::uint64_t waited_ms = 0; waitpid(pid, &status, WNOHANG) == 0; waited_ms += 10) {
    poll(nullptr, 0, 10);
    if (waited_ms < timeout_s * 1000) continue;
    kill(-pid, SIGKILL);
    waitpid(pid, &status, 0);
    break;
  }
  if (status != 0) return fail(Errc::node_setup_environment, "{} failed with status {}", script.program, status);
  return {};
}

/// In the process that becomes the first in the namespace. Returns the step that failed, or null.
const char* mount_all(const StepSpace& space, const std::string& private_dir, int cpu) {
  if (cpu >= 0) {
    cpu_set_t only;
    CPU_ZERO(&only);
    CPU_SET(cpu, &only);
    (void)sched_setaffinity(0, sizeof only, &only);  // one that we may not use is an attempt in vain
  }
  if (unshare(CLONE_NEWNS) != 0) return "unshare";
  // What is mounted inside stays inside; with `shared`, what is mounted outside comes in.
  if (mount(nullptr, "/", nullptr, MS_REC | (space.shared ? MS_SLAVE : MS_PRIVATE), nullptr) != 0)
    return "setting the mount propagation of /";
  if (space.pid_namespace && mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, nullptr) != 0)
    return "/proc";
  for (std::size_t i = 0; i < space.directories.size(); ++i)
    if (!mount_private(source_of(space, i, private_dir), space.directories[i], mount_of(space, i).options))
      return space.directories[i].c_str();
  return nullptr;
}

/// Forks the namespace's first process, on processor `cpu` or (-1) on any, and keeps the namespace under `holder` when
/// that has mounted everything. False: the kernel takes it for one that is older than ours.
Result<bool> made_namespace(const StepSpace& space, const std::string& private_dir, const std::string& holder,
                            int cpu) {
  int ready[2], done[2];
  if (pipe2(ready, O_CLOEXEC) != 0) return std::unexpected(trouble("pipe"));
  Fd ready_read(ready[0]), ready_write(ready[1]);
  if (pipe2(done, O_CLOEXEC) != 0) return std::unexpected(trouble("pipe"));
  Fd done_read(done[0]), done_write(done[1]);
  const pid_t pid = fork();
  if (pid < 0) return std::unexpected(trouble("fork"));
  if (pid == 0) {
    done_write.reset();
    const char* failed = mount_all(space, private_dir, cpu);
    if (failed) {
      (void)write_all(ready_write.get(), fmt::format("{}: {}", failed, std::strerror(errno)));
      _exit(1);
    }
    (void)write_all(ready_write.get(), "+");
    char nothing;
    (void)!read(done_read.get(), &nothing, 1);  // until it is held
    _exit(0);
  }
  ready_write.reset();
  char answer[256];
  const ssize_t n = read(ready_read.get(), answer, sizeof answer);
  Result<bool> result = true;
  if (n != 1 || answer[0] != '+')
    result =
        fail(Errc::node_setup_environment, "{}", std::string_view(answer, n > 0 ? static_cast<std::size_t>(n) : 0));
  else if (mount(fmt::format("/proc/{}/ns/mnt", pid).c_str(), holder.c_str(), nullptr, MS_BIND, nullptr) != 0)
    result = errno == EINVAL ? Result<bool>(false) : std::unexpected(trouble(holder));
  done_write.reset();
  waitpid(pid, nullptr, 0);
  return result;
}

/// A namespace may only be kept in an older one, and Linux goes by their numbers, of which (6.18) each processor has a
/// store of its own. Where this daemon lives in a namespace made lately, as in a container, another processor's may do.
Result<void> make_namespace(const StepSpace& space, const std::string& private_dir, const std::string& holder,
                            const Fd& pid_namespace) {
  FLURM_TRY(const auto inside, ChildrenInNamespace::begin(pid_namespace.get()));
  const int cpus = static_cast<int>(sysconf(_SC_NPROCESSORS_ONLN));
  for (int cpu = -1; cpu < cpus; ++cpu) {
    auto made = made_namespace(space, private_dir, holder, cpu);
    if (!made) return std::unexpected(made.error());
    if (*made) return {};
  }
  return fail(Errc::node_setup_environment, "{}: {}", holder, std::strerror(EINVAL));
}

Result<void> make_backing(const std::string& directory, const std::string& link) {
  FLURM_TRY_VOID(make_directory(directory, 0700));
  if (!is_roots_directory(directory))
    return fail(Errc::node_setup_environment, "{} is not a directory that root owns", directory);
  if (symlink(directory.c_str(), link.c_str()) != 0) return std::unexpected(trouble(link));
  return {};
}

Result<void> make_sources(const StepSpace& space, const std::string& private_dir, std::uint32_t job_id,
                          const Identity& owner) {
  FLURM_TRY_VOID(make_directory(private_dir, 0711));
  for (std::size_t i = 0; i < space.directories.size(); ++i) {
    const std::string source = source_of(space, i, private_dir), base = mount_of(space, i).base;
    if (source.empty()) continue;
    if (!base.empty() && space.make_base) FLURM_TRY_VOID(make_base(base));
    if (!base.empty()) FLURM_TRY_VOID(make_backing(place_of(base, job_id), backing_link(private_dir, i)));
    FLURM_TRY_VOID(make_directory(source, 0700));
    if (lchown(source.c_str(), owner.uid, static_cast<gid_t>(-1)) != 0) return std::unexpected(trouble(source));
  }
  return {};
}

/// The job's directories below other base paths, and then `place`.
std::vector<std::filesystem::path> directories_to_remove(const std::string& place) {
  std::vector<std::filesystem::path> found;
  std::error_code error;
  // Only root may have made the links.
  if (is_roots_directory(place))
    for (std::filesystem::directory_iterator entry(place, error), end; !error && entry != end; entry.increment(error))
      if (entry->path().filename().string().starts_with(kBackingLink))
        found.push_back(std::filesystem::read_symlink(entry->path(), error));
  found.emplace_back(place);
  return found;
}

Result<void> write_id_maps(const StepSpace& space, pid_t pid) {
  if (space.user_script.empty()) return write_identity_maps(pid);
  SpawnSpec script{.program = space.user_script, .env = space.init_env};
  script.env.push_back(fmt::format("SLURM_NS_PID={}", pid));
  return run_space_script(script, kInitScriptS);
}

Result<void> make_space(const StepSpace& space, const std::string& place, std::uint32_t job_id, const Identity& owner) {
  // A mount of a namespace can stand only where mounts do not spread.
  if (mount(place.c_str(), place.c_str(), nullptr, MS_BIND, nullptr) != 0 ||
      mount(nullptr, place.c_str(), nullptr, MS_PRIVATE | MS_REC, nullptr) != 0)
    return std::unexpected(trouble(place));
  const std::string holder = place + "/.ns", private_dir = fmt::format("{}/.{}", place, job_id);
  const Fd file(open(holder.c_str(), O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (!file) return std::unexpected(trouble(holder));
  SpawnSpec script{.program = space.init_script, .env = space.init_env};
  script.env.push_back("SLURM_JOB_MOUNTPOINT_SRC=" + private_dir);
  FLURM_TRY_VOID(run_space_script(script, kInitScriptS));
  FLURM_TRY_VOID(make_sources(space, private_dir, job_id, owner));
  FLURM_TRY_VOID(make_directory(place + "/ns", 0700));
  if (space.user_namespace)
    FLURM_TRY_VOID(make_user_namespace(place + "/ns", [&](pid_t pid) { return write_id_maps(space, pid); }));
  if (space.pid_namespace) FLURM_TRY_VOID(make_pid_namespace(place + "/ns", job_id));
  FLURM_TRY_VOID(make_namespace(space, private_dir, holder, open_namespace(place + "/ns/pid")));
  if (symlink("../.ns", (place + "/ns/mnt").c_str()) != 0) return std::unexpected(trouble(place));
  script.program = space.clone_script;
  return run_space_script(script, space.clone_script_wait_s);
}

Fd open_holder(const std::string& place) { return open_namespace(place + "/.ns"); }

/// This thread alone. Threads share the root and the working directory, which one that goes elsewhere must not.
bool enter_mounts(int space) { return unshare(CLONE_FS) == 0 && setns(space, CLONE_NEWNS) == 0; }

}  // namespace

Result<Fd> open_job_space(const StepSpace& space, std::uint32_t job_id, const Identity& owner) {
  if (space.make_base) {
    FLURM_TRY_VOID(make_base(space.base));
  }
  const std::string place = place_of(space.base, job_id);
  const Fd lock(open(space.base.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!lock || flock(lock.get(), LOCK_EX) != 0) return std::unexpected(trouble(space.base));
  if (Fd there = open_holder(place)) return there;
  if (mkdir(place.c_str(), 0700) != 0) {
    if (errno != EEXIST) return std::unexpected(trouble(place));
    FLURM_TRY_VOID(remove_job_space(space.base, job_id));  // half made, or of a job before the machine restarted
    FLURM_TRY_VOID(make_directory(place, 0700));
  }
  if (auto made = make_space(space, place, job_id, owner); !made) {
    (void)remove_job_space(space.base, job_id);
    return std::unexpected(made.error());
  }
  Fd there = open_holder(place);
  if (!there) return std::unexpected(trouble(place));
  return there;
}

std::string job_space_path(const std::string& base, std::uint32_t job_id, bool as_directory) {
  return place_of(base, job_id) + (as_directory ? "/ns" : "/.ns");
}

Fd find_job_space(const std::string& base, std::uint32_t job_id) {
  return base.empty() ? Fd{} : open_holder(place_of(base, job_id));
}

ProcessNamespaces find_process_namespaces(const std::string& base, std::uint32_t job_id) {
  const std::string directory = job_space_path(base, job_id, true);
  return {open_namespace(directory + "/pid"), open_namespace(directory + "/user"), namespace_init(directory)};
}

InJobSpace::InJobSpace(int space) {
  if (space < 0) return;
  directory_ = Fd(open(".", O_PATH | O_DIRECTORY | O_CLOEXEC));
  before_ = Fd(open("/proc/thread-self/ns/mnt", O_RDONLY | O_CLOEXEC));
  failed_ = !before_ || !enter_mounts(space);
  if (failed_) before_.reset();
}

InJobSpace::~InJobSpace() {
  if (!before_) return;
  // A process that stayed there would make files of the machine where nobody looks for them: better that it is lost.
  if (!enter_mounts(before_.get())) _exit(1);
  if (directory_) (void)!fchdir(directory_.get());
}

bool run_in_job_space(const Fd& space, const std::function<void()>& work) {
  bool there = false;
  std::thread([&] {
    there = enter_mounts(space.get());
    if (there) work();
  }).join();
  return there;
}

bool has_job_space(const std::string& base, std::uint32_t job_id) {
  return !base.empty() && access(place_of(base, job_id).c_str(), F_OK) == 0;
}

Result<void> remove_job_space(const std::string& base, std::uint32_t job_id) {
  const std::string place = place_of(base, job_id);
  if (!has_job_space(base, job_id)) return {};
  if (is_roots_directory(place)) remove_process_namespaces(place + "/ns");
  while (umount2((place + "/.ns").c_str(), MNT_DETACH | UMOUNT_NOFOLLOW) == 0) {
  }
  while (umount2(place.c_str(), MNT_DETACH | UMOUNT_NOFOLLOW) == 0) {
  }
  std::error_code error;
  for (const std::filesystem::path& directory : directories_to_remove(place)) {
    std::filesystem::remove_all(directory, error);  // does not follow links, nor into directories that change under it
    if (error) return fail(Errc::io, "{}: {}", directory.string(), error.message());
  }
  return {};
}

std::vector<std::uint32_t> job_spaces(const std::string& base) {
  std::vector<std::uint32_t> jobs;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(base, error), end; !error && entry != end; entry.increment(error)) {
    const std::string name = entry->path().filename().string();
    std::uint32_t job = 0;
    const auto [rest, problem] = std::from_chars(name.data(), name.data() + name.size(), job);
    if (problem == std::errc{} && rest == name.data() + name.size()) jobs.push_back(job);
  }
  return jobs;
}

}  // namespace flurm::exec
