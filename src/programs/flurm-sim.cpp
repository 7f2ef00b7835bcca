// programs/flurm-sim.cpp — histories of a simulated cluster, one a seed. See docs/develop/testing.md.
#include <sys/wait.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <map>
#include <string>
#include <thread>
#include <vector>

#include "base/log.hpp"
#include "base/numbers.hpp"
#include "fmt/format.h"
#include "sim/coverage.hpp"
#include "sim/scenario.hpp"

namespace {

constexpr const char* kUsage =
    "usage: flurm-sim [--seeds N] [--from SEED] [--jobs J]   run N histories (default 100), J at a time\n"
    "       flurm-sim --seed SEED [--trace]                  run one; --trace prints what happens and the logs\n"
    "       --federation                                     with either: simulate three federated clusters\n"
    "       --outages                                        with either: simulate outages in a large cluster\n";

struct Options {
  std::uint64_t seeds = 100, from = 1, jobs = std::max(1u, std::thread::hardware_concurrency());
  bool one = false, trace = false, federation = false, outages = false;
};

bool read_number(const char* text, std::uint64_t& out) {
  const auto number = flurm::as_number<std::uint64_t>(text ? text : "");
  out = number.value_or(out);
  return number.has_value();
}

bool read_options(int argc, char** argv, Options& out) {
  for (int i = 1; i < argc; ++i) {
    const std::string_view name = argv[i];
    const char* value = i + 1 < argc ? argv[i + 1] : nullptr;
    if (name == "--trace" || name == "--federation" || name == "--outages") {
      (name == "--trace" ? out.trace : name == "--outages" ? out.outages : out.federation) = true;
      continue;
    }
    out.one |= name == "--seed";
    std::uint64_t* target = name == "--seeds"                      ? &out.seeds
                            : name == "--jobs"                     ? &out.jobs
                            : name == "--from" || name == "--seed" ? &out.from
                                                                   : nullptr;
    if (!target || !read_number(value, *target) || (target != &out.from && *target == 0)) return false;
    ++i;
  }
  return true;
}

/// Runs one history in this process and prints a line about it.
int run_one(std::uint64_t seed, bool trace, const Options& options) {
  flurm::log_set_level(trace ? flurm::Level::debug : flurm::Level::fatal);
  const bool federation = options.federation;
  const auto run = federation        ? flurm::sim::run_federation_scenario
                   : options.outages ? flurm::sim::run_outage_scenario
                                     : flurm::sim::run_scenario;
  const flurm::sim::Outcome outcome = run(seed, trace);
  const std::string facts =
      fmt::format("{} jobs, {} {}, {} leaders, {} faults, {:.0f} s, {} events, fingerprint {:016x}", outcome.jobs,
                  federation ? outcome.remote_runs : outcome.reads, federation ? "remote runs" : "reads",
                  outcome.elections, outcome.faults, outcome.virtual_s, outcome.events, outcome.fingerprint);
  if (outcome.broken.empty()) {
    if (trace) fmt::print("seed {}: all is well; {}\n", seed, facts);
  } else {
    fmt::print("seed {}: BROKEN: {}; {}\n", seed, outcome.broken, facts);
  }
  std::fflush(stdout);
  return outcome.broken.empty() ? 0 : 1;
}

/// Each history in a process of its own: what a crash leaves in memory goes with it.
int run_many(const Options& options) {
  std::map<pid_t, std::uint64_t> running;
  std::uint64_t next = options.from, failed = 0;
  const std::uint64_t end = options.from + options.seeds;
  while (next < end || !running.empty()) {
    if (next < end && running.size() < options.jobs) {
      std::fflush(stdout);
      const pid_t child = fork();
      if (child == 0) std::_Exit(run_one(next, false, options));
      if (child < 0) {
        std::perror("flurm-sim: fork");
        return 2;
      }
      running[child] = next++;
      continue;
    }
    int status = 0;
    const pid_t child = wait(&status);
    const auto done = running.find(child);
    if (done == running.end()) continue;
    if (status != 0) ++failed;
    if (WIFSIGNALED(status)) fmt::print("seed {}: BROKEN: ended by signal {}\n", done->second, WTERMSIG(status));
    running.erase(done);
  }
  fmt::print("{}\n", flurm::sim::coverage_report());
  fmt::print("{} histories from seed {}: {} broken\n", options.seeds, options.from, failed);
  return failed ? 1 : 0;
}

}  // namespace

int main(int argc, char** argv) {
  Options options;
  if (!read_options(argc, argv, options)) {
    std::fputs(kUsage, stderr);
    return 2;
  }
  flurm::sim::start_coverage();
  return options.one ? run_one(options.from, options.trace, options) : run_many(options);
}
