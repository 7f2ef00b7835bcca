// http_api/rerun_options.cpp — see rerun_options.hpp.
#include "http_api/rerun_options.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>

#include "base/utf8.hpp"
#include "base/words.hpp"
#include "conf/retry_options.hpp"
#include "conf/values.hpp"
#include "translate/sbatch_options.hpp"

namespace flurm::api {
namespace {

std::unexpected<Error> invalid_option(std::string_view name, std::string_view value, std::string_view allowed) {
  constexpr std::size_t kShownBytesMax = 100;
  return fail(Errc::einval, "--{}: '{}' is not allowed; allowed: {}", name, printable(value.substr(0, kShownBytesMax)),
              allowed);
}

Result<std::set<model::Outcome>> selected_causes(const std::string& list) {
  using enum model::Outcome;
  static constexpr std::array kCauses{node, stall, memory, time, error, preempted, cancelled, none};
  std::set<model::Outcome> causes;
  for (const std::string_view word : split(list, ',')) {
    const auto* found = std::ranges::find(kCauses, lower(word), recovery::cause_name);
    if (found != kCauses.end()) causes.insert(*found);
    if (same_word(word, "all")) causes.insert(kCauses.begin(), kCauses.end());
    if (found == kCauses.end() && !same_word(word, "all")) causes.clear();
    if (causes.empty()) break;
  }
  if (causes.empty())
    return invalid_option("cause", list,
                          "a list of node, stall, oom, timeout, error, preempted, cancelled, unknown, all");
  return causes;
}

Result<model::TaskSet> selected_exit_codes(const std::string& list) {
  auto codes = conf::parse_exit_codes(list);
  if (!codes) return invalid_option("exit-code", list, "exit codes from 1 to 255, such as 3,130-143");
  return codes;
}

Result<recovery::Raise> memory_raise(const std::string& value) {
  if (const auto percent = conf::parse_factor_percent(value)) return recovery::Raise{.percent = *percent};
  const bool is_one_word = value.find_first_not_of("0123456789KMGTBkmgtb") == value.npos;
  const auto read = is_one_word ? ctld::parse_sbatch_options("--mem=" + value) : fail(Errc::einval);
  if (!read || read->job.pn_min_memory == 0)
    return invalid_option("mem", value, "a size per node such as 16G, or a factor from 1x to 100x");
  return recovery::Raise{.at_least = read->job.pn_min_memory};
}

Result<recovery::Raise> time_raise(const std::string& value) {
  if (const auto percent = conf::parse_factor_percent(value)) return recovery::Raise{.percent = *percent};
  const auto minutes = conf::parse_time_min(value);
  if (!minutes || *minutes == 0)
    return invalid_option("time", value, "a time limit such as 4:00:00, or a factor from 1x to 100x");
  return recovery::Raise{.at_least = *minutes};
}

}  // namespace

Result<recovery::RerunOptions> rerun_options(const Arguments& arguments) {
  recovery::RerunOptions options;
  for (const auto& [name, value] : arguments.all()) {
    if (name == "cause") {
      FLURM_TRY(options.causes, selected_causes(value));
    } else if (name == "exit_code") {
      FLURM_TRY(options.exit_codes, selected_exit_codes(value));
    } else if (name == "mem") {
      FLURM_TRY(options.memory, memory_raise(value));
    } else if (name == "time") {
      FLURM_TRY(options.time, time_raise(value));
    } else if (name != "replacement") {
      return fail(Errc::einval, "unknown field '{}'; allowed: cause, exit_code, mem, time and replacement",
                  printable(name));
    }
  }
  return options;
}

}  // namespace flurm::api
