// noded/monitor/launch_check.cpp — see launch_check.hpp.
#include "noded/monitor/launch_check.hpp"

#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <random>
#include <tuple>

#include "exec/process_handle.hpp"
#include "exec/spawn.hpp"
#include "exec/step_check.hpp"
#include "exec/trusted_dir.hpp"
#include "fmt/format.h"

namespace flurm::noded {
namespace {

constexpr std::size_t kDescriptorsNeeded = 16, kDescriptorsReserved = 32;
/// With more connections than this, clients may be what uses up the descriptors.
constexpr std::size_t kUsualConnectionsMax = 64;
constexpr std::size_t kCheckFileBytes = std::size_t{256} << 10, kCheckOutputMax = 200;
constexpr std::uint64_t kStepDaemonCheckMs = 30'000;

Result<std::vector<exec::Fd>> take_descriptors(std::size_t count) {
  std::vector<exec::Fd> taken;
  while (taken.size() < count) {
    exec::Fd one(open("/", O_PATH | O_CLOEXEC));
    if (!one) return fail(Errc::io, "{}", std::strerror(errno));
    taken.push_back(std::move(one));
  }
  return taken;
}

/// 0, or the errno.
int try_writing(const std::string& path) {
  const auto directory = exec::TrustedDir::open_configured(path);
  if (!directory) return errno;
  const std::string name = exec::unique_name("launch_check");
  const auto made = directory->create_directory(name, 0700);
  if (!made) return errno;
  // Not zeros, which a file system may not store.
  std::string bytes(kCheckFileBytes, '\0');
  std::minstd_rand random(static_cast<unsigned>(getpid()));
  for (char& byte : bytes) byte = static_cast<char>(random());
  const int error = made->write_new_file("file", bytes, 0600) ? 0 : errno;
  std::ignore = made->remove("file");
  std::ignore = directory->remove(name);
  return error;
}

std::string describe_directory(std::string_view key, const std::string& path, int error) {
  if (error == ENOSPC) return fmt::format("{} {} is full", key, path);
  return fmt::format("cannot write to {} {}: {}", key, path, std::strerror(error));
}

}  // namespace

std::string LaunchCheck::check_descriptors() {
  const auto taken = take_descriptors(kDescriptorsNeeded);
  return taken ? "" : "flurmnd is out of file descriptors: " + taken.error().text;
}

std::string LaunchCheck::watch_descriptors() {
  std::string fault = check_descriptors();
  if (fault.empty() && reserve_.empty() && take_descriptors(kDescriptorsReserved + 2 * kDescriptorsNeeded))
    reserve_ = take_descriptors(kDescriptorsReserved).value_or(std::vector<exec::Fd>());
  const bool is_short = !fault.empty() && count_connections() <= kUsualConnectionsMax;
  if (!std::exchange(was_short_, is_short) || !is_short || reserve_.empty()) return {};
  reserve_.clear();
  return fault;
}

io::Task<std::string> LaunchCheck::run() {
  const StepSettings& settings = node_.setup.settings;
  if (settings.spool_directory.empty()) co_return "";  // a step proxy
  if (std::string fault = check_descriptors(); !fault.empty()) {
    if (count_connections() > kUsualConnectionsMax) co_return "";
    reserve_.clear();
    co_return fault;
  }
  if (const int error = try_writing(settings.spool_directory); error != 0)
    co_return describe_directory("SlurmdSpoolDir", settings.spool_directory, error);
  const std::string& base_path = settings.job_container.base_path;
  // The first job may have to create it.
  if (const int error = base_path.empty() || geteuid() != 0 ? 0 : try_writing(base_path); error != 0 && error != ENOENT)
    co_return describe_directory("BasePath", base_path, error);
  auto checking = check_step_daemon();
  co_return co_await checking;
}

io::Task<std::string> LaunchCheck::check_step_daemon() {
  const std::string program = node_.setup.supervisor_program;
  if (node_.setup.config.use_pam || has_spank_plugins(node_.setup.settings)) {
    const std::string with_plugins = spank_program(program);
    if (access(with_plugins.c_str(), X_OK) != 0)
      co_return fmt::format("cannot start {}: {}", with_plugins, std::strerror(errno));
  }
  exec::SpawnSpec spec{.program = program, .argv = {"flurmstepd", std::string(exec::kCheckOption)}};
  if (const Result<CgroupTree>& tree = node_.cgroups.tree())
    spec.argv.insert(spec.argv.end(), tree->supervisor_cgroups.begin(), tree->supervisor_cgroups.end());
  const Result<exec::StartedScript> started = exec::start_script(std::move(spec));
  if (!started) co_return "cannot start " + started.error().text;
  const io::OneShot<int> exit(node_.loop);
  node_.children.watch(started->pid, [exit](int status, const rusage&) { exit.set(status); });
  auto waiting = exit.wait(io::Deadline::in_ms(kStepDaemonCheckMs));
  const Result<int> status = co_await waiting;
  if (status == 0) co_return "";
  if (!status) {
    exec::signal_child_group(started->pid, SIGKILL);
    co_return fmt::format("{} does not start within {} s", program, kStepDaemonCheckMs / 1000);
  }
  const std::string output = exec::script_output(started->output, kCheckOutputMax);
  co_return fmt::format("{} fails with wait status {}{}{}", program, *status, output.empty() ? "" : ": ",
                        output.substr(0, output.find('\n')));
}

}  // namespace flurm::noded
