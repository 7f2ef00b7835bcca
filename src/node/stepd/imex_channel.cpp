// stepd/imex_channel.cpp — see imex_channel.hpp.
#include "stepd/imex_channel.hpp"

#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <cerrno>
#include <cstring>

#include "exec/job_space.hpp"

namespace flurm::stepd {

Result<void> mount_imex_channel(const exec::DeviceNumber& channel, int job_namespace) {
  constexpr const char* kDirectory = "/dev/nvidia-caps-imex-channels";
  const std::string file = fmt::format("{}/channel{}", kDirectory, channel.minor);
  const auto failed = [&] { return fail(Errc::node_setup_environment, "{}: {}", file, std::strerror(errno)); };
  struct stat of_host{}, of_job{};
  if ((mkdir(kDirectory, 0755) != 0 && errno != EEXIST) || stat(kDirectory, &of_host) != 0) return failed();
  if (job_namespace < 0 && (unshare(CLONE_NEWNS) != 0 || mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) != 0))
    return failed();
  const exec::InJobSpace inside(job_namespace);
  if (inside.failed() || stat(kDirectory, &of_job) != 0) return failed();
  const bool is_mounted = of_job.st_dev != of_host.st_dev;  // by an earlier step
  if (!is_mounted && mount("tmpfs", kDirectory, "tmpfs", MS_NOSUID | MS_NOEXEC, "mode=0755") != 0) return failed();
  if (channel.minor == 0) return {};
  if (mknod(file.c_str(), S_IFCHR, makedev(channel.major, channel.minor)) != 0 && errno != EEXIST) return failed();
  if (chmod(file.c_str(), 0666) != 0) return failed();
  return {};
}

}  // namespace flurm::stepd
