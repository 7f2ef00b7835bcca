// cli/drain.cpp — see drain.hpp.
#include "cli/drain.hpp"

#include <unistd.h>

#include <algorithm>
#include <iostream>

#include "base/hostlist.hpp"
#include "base/words.hpp"
#include "cli/control.hpp"

namespace flurm::cli {
namespace {

bool names_nodes(const std::string& local_dir, const std::string& text) {
  const auto site = find_site(local_dir);
  const auto names = expand_hosts(text);
  return site && names && !names->empty() && !text.contains(' ') && valid_host_name(names->front()) &&
         read_page(*site, "/api/nodes/" + names->front(), "", true);
}

bool names_partition(const std::string& local_dir, const std::string& text) {
  const auto config = load_slurm_conf(local_dir);
  return config && std::ranges::any_of(config->partitions, [&](const auto& each) { return each.name == text; });
}

/// The command that was probably meant; empty if the argument looks like a reason.
std::string meant_command(const DrainOptions& options) {
  const std::string name = options.argument.substr(options.argument.find('=') + 1);
  if (names_nodes(options.local_dir, name))
    return fmt::format("scontrol update NodeName={} State=DRAIN Reason=...", name);
  return names_partition(options.local_dir, name) ? fmt::format("scontrol update PartitionName={} State=DRAIN", name)
                                                  : "";
}

bool is_confirmed() {
  fmt::print(stderr, "Disable job submission for the whole cluster? [y/N] ");
  std::string reply;
  return std::getline(std::cin, reply) && (same_word(reply, "y") || same_word(reply, "yes"));
}

}  // namespace

int disable_submission(const DrainOptions& options) {
  if (const std::string meant = meant_command(options); !meant.empty()) {
    fmt::print(stderr,
               "flurm: 'flurm drain' disables job submission for the whole cluster. To drain only '{}', run:\n"
               "  {}\nIf that is meant as the reason, give it with --reason.\n",
               options.argument, meant);
    if (isatty(STDIN_FILENO) == 0 || isatty(STDERR_FILENO) == 0 || !is_confirmed()) return 1;
  }
  return order_and_print(options.local_dir, "/api/drain",
                         {{"reason", options.reason.empty() ? options.argument : options.reason}});
}

int enable_submission(const DrainOptions& options) {
  if (options.argument.empty()) return order_and_print(options.local_dir, "/api/resume", {});
  fmt::print(stderr,
             "flurm: 'flurm resume' enables job submission, and takes no argument. To resume a node, run:\n"
             "  scontrol update NodeName={} State=RESUME\n",
             options.argument);
  return 2;
}

}  // namespace flurm::cli
