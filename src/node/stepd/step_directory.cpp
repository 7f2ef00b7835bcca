// stepd/step_directory.cpp — see step_directory.hpp.
#include "stepd/step_directory.hpp"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "codec/pack.hpp"
#include "exec/job_directory.hpp"
#include "exec/shared_directory.hpp"
#include "exec/step_order.hpp"
#include "fmt/format.h"

namespace flurm::stepd {

using exec::Fd;

Result<StepDirectory> StepDirectory::open(const exec::StepLaunch& launch, SpareFiles* spare) {
  auto opened = exec::enter_shared_directory([&] { return try_open(launch, spare); });
  if (!opened) rmdir(launch.directory.c_str());
  return opened;
}

Result<StepDirectory> StepDirectory::try_open(const exec::StepLaunch& launch, SpareFiles* spare) {
  const std::string& path = launch.directory;
  const auto claimed = exec::claim_job_directory(path);
  if (!claimed) return fail(Errc::node_create_batch_dir, "{}", claimed.error().text);
  Fd fd(openat(claimed->fd(), ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!fd || (geteuid() == 0 && fchown(fd.get(), 0, launch.user.gid) != 0) || fchmod(fd.get(), 0750) != 0) {
    return fail(Errc::node_create_batch_dir, "{}: {}", path, std::strerror(errno));
  }
  StepDirectory directory(path, std::move(fd), exec::step_file_name(launch.key.step_id), spare);
  FLURM_TRY_VOID(directory.listen());
  return directory;
}

bool StepDirectory::forbids_execution() const {
  struct statvfs about {};
  return fstatvfs(fd_.get(), &about) == 0 && (about.f_flag & ST_NOEXEC) != 0;
}

Result<std::string> StepDirectory::write_script(const exec::StepLaunch& launch) {
  const std::string name(exec::kScriptName);
  unlinkat(fd_.get(), name.c_str(), 0);
  Fd file(openat(fd_.get(), name.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0700));
  if (!file || !exec::write_all(file.get(), launch.script) ||
      (geteuid() == 0 && fchown(file.get(), launch.user.uid, static_cast<gid_t>(-1)) != 0)) {
    return fail(Errc::node_create_batch_script, "{}/{}: {}", path_, name, std::strerror(errno));
  }
  return path_ + "/" + name;
}

Result<void> StepDirectory::listen() {
  const std::string name = base_ + ".sock";
  if (spare_) listener_ = spare_->take(SpareFiles::Kind::control_socket, path_ + "/" + name);
  if (listener_) return {};
  unlinkat(fd_.get(), name.c_str(), 0);
  // Through the open directory: a spool path of any length fits into the address.
  const std::string path = fmt::format("/proc/self/fd/{}/{}", fd_.get(), name);
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  std::memcpy(address.sun_path, path.c_str(), path.size() + 1);
  Fd socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  const mode_t before = umask(0177);
  const bool bound = socket && bind(socket.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) == 0;
  umask(before);
  if (!bound || ::listen(socket.get(), 8) != 0)
    return fail(Errc::node_create_batch_dir, "{}/{}: {}", path_, name, std::strerror(errno));
  listener_ = std::move(socket);
  return {};
}

Result<void> StepDirectory::begin(const exec::StepKey& key) { return exec::begin_step_order(fd_.get(), key); }

Result<void> StepDirectory::write_state(const exec::StepState& state) {
  const std::string name = base_ + ".state";
  if (!state_file_ && spare_) state_file_ = spare_->take(SpareFiles::Kind::state, path_ + "/" + name);
  if (!state_file_) {
    // Not emptied: whoever reads it now finds what the order said.
    state_file_ = Fd(openat(fd_.get(), name.c_str(), O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
    struct stat about {};
    if (state_file_ && fstat(state_file_.get(), &about) == 0) state_bytes_ = static_cast<std::size_t>(about.st_size);
  }
  // In place, in one write: a new file for each change would cost more than all else a short step does.
  const std::string bytes = codec::pack(state, exec::kStepProtocol);
  if (!state_file_ || pwrite(state_file_.get(), bytes.data(), bytes.size(), 0) != static_cast<ssize_t>(bytes.size()) ||
      (bytes.size() < state_bytes_ && ftruncate(state_file_.get(), static_cast<off_t>(bytes.size())) != 0)) {
    return fail(Errc::io, "{}/{}: {}", path_, name, std::strerror(errno));
  }
  state_bytes_ = bytes.size();
  return {};
}

Result<void> StepDirectory::sync_state() {
  const Fd spool(openat(fd_.get(), "..", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  for (const int fd : {state_file_.get(), fd_.get(), spool.get()})
    if (fsync(fd) != 0) return fail(Errc::io, "cannot sync {}/{}.state: {}", path_, base_, std::strerror(errno));
  return {};
}

void StepDirectory::remove_script() { unlinkat(fd_.get(), std::string(exec::kScriptName).c_str(), 0); }

void StepDirectory::remove() {
  if (base_ == exec::step_file_name(kBatchStep)) remove_script();
  unlinkat(fd_.get(), (base_ + ".sock").c_str(), 0);
  unlinkat(fd_.get(), (base_ + ".state").c_str(), 0);
  rmdir(path_.c_str());
}

void StepDirectory::leave_to(SpareFiles& spare, Fd listener) {
  spare.keep(SpareFiles::Kind::control_socket, std::move(listener), path_ + "/" + base_ + ".sock");
  spare.keep(SpareFiles::Kind::state, std::move(state_file_), path_ + "/" + base_ + ".state");
}

}  // namespace flurm::stepd
