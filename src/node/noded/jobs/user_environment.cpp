// noded/jobs/user_environment.cpp — see user_environment.hpp.
#include "noded/jobs/user_environment.hpp"

#include <unistd.h>

#include <string_view>

#include "fmt/format.h"
#include "io/worker.hpp"
#include "noded/context/helper_plan.hpp"
#include "noded/jobs/login_defaults.hpp"

namespace flurm::noded {
namespace {

constexpr std::string_view kMark = "--flurm-environment-mark--";
constexpr std::uint64_t kTimeoutMs = 120'000;
constexpr std::size_t kOutputMax = 16u << 20;

/// Blocks. An unprivileged daemon runs only its own user's jobs, and may have been given another home directory.
Result<exec::HelperLaunch> with_login_shell(exec::HelperLaunch launch, auth::Users& users) {
  const bool is_root = geteuid() == 0;
  FLURM_TRY(auth::User user, is_root ? users.by_uid(launch.user.uid) : auth::this_user());
  if (const char* home = std::getenv("HOME"); home && !is_root) user.home = home;
  const std::string shell = !is_root ? "/bin/bash" : user.shell.empty() ? "/bin/sh" : user.shell;
  launch.program = shell;
  launch.argv = {"-" + shell.substr(shell.rfind('/') + 1), "-c",
                 fmt::format("printf %s {0}; /usr/bin/env -0; printf %s {0}", kMark)};
  exec::Environment env = login_defaults(user);
  env.set("ENVIRONMENT", "BATCH");
  launch.env = std::move(env).take_entries();
  launch.work_dir = user.home;
  return launch;
}

}  // namespace

Result<std::vector<std::string>> parse_user_environment(std::string_view output) {
  const auto first = output.find(kMark);
  const auto last = output.rfind(kMark);
  if (first == last) return fail(Errc::node_setup_environment, "the login shell printed no environment");
  output = output.substr(first + kMark.size(), last - first - kMark.size());
  std::vector<std::string> entries;
  while (!output.empty()) {
    const auto end = output.find('\0');
    const std::string_view entry = output.substr(0, end);
    output = end == std::string_view::npos ? std::string_view{} : output.substr(end + 1);
    const std::string_view name = entry.substr(0, entry.find('='));
    if (name.size() == entry.size() || name == "DISPLAY" || name == "ENVIRONMENT" || name == "HOSTNAME") continue;
    entries.emplace_back(entry);
  }
  return entries;
}

io::Task<Result<std::vector<std::string>>> user_environment(NodeContext& node, std::uint32_t job_id, exec::Identity user) {
  Result<exec::HelperLaunch> launch = plan_helper(node, std::move(user), job_id);
  if (!launch) co_return fail(launch.error());
  auto looking = io::on_slow_worker(node.loop, [&] { return with_login_shell(*launch, node.users); });
  launch = co_await looking;
  if (!launch) co_return fail(launch.error());
  // A service account has no profile that could be missed.
  if (const std::string_view program = launch->program.text(); program.ends_with("/nologin") || program.ends_with("/false"))
    co_return std::vector<std::string>();
  if (node.is_terminating(job_id)) co_return fail(Errc::already_done, "the job is terminating");
  auto shell = node.helpers.start(node.setup.supervisor_program, *launch);
  if (!shell) co_return fail(shell.error());
  auto running = shell->run("user environment", kOutputMax, io::Deadline::in_ms(kTimeoutMs));
  const Result<std::string> output = co_await running;
  if (!output) co_return fail(output.error().code, "the login shell of {}: {}", launch->user.name, output.error().text);
  co_return parse_user_environment(*output);
}

}  // namespace flurm::noded
