// cli/drain.cpp — see drain.hpp.
#include "cli/drain.hpp"

#include <unistd.h>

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

bool is_confirmed() {
  fmt::print(stderr, "Disable job submission for the whole cluster? [y/N] ");
  std::string reply;
  return std::getline(std::cin, reply) && (same_word(reply, "y") || same_word(reply, "yes"));
}

}  // namespace

int disable_submission(const DrainOptions& options) {
  if (names_nodes(options.local_dir, options.argument)) {
    const bool asks = isatty(STDIN_FILENO) != 0 && isatty(STDERR_FILENO) != 0;
    fmt::print(stderr,
               "flurm: {}'flurm drain' disables job submission, and takes '{}' for the reason. To drain a node, run:\n"
               "  scontrol update NodeName={} State=DRAIN Reason=...\n",
               asks ? "" : "warning: ", options.argument, options.argument);
    if (asks && !is_confirmed()) return 1;
  }
  return order_and_print(options.local_dir, "/api/drain", {{"reason", options.reason + options.argument}});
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
