// translate/request_variables.cpp — see request_variables.hpp.
#include "translate/request_variables.hpp"

#include <array>

#include "base/slurm_numbers.hpp"
#include "model/client_rules.hpp"
#include "model/job_size.hpp"

namespace flurm::ctld {
namespace {

using NamedValue = std::pair<std::uint32_t, std::string_view>;

/// The argument of --profile.
std::string profile_option(std::uint32_t profile) {
  constexpr auto kKinds = std::to_array<NamedValue>({{2, "Energy"}, {8, "Lustre"}, {16, "Network"}, {4, "Task"}});
  if (profile == 1) return "None";
  std::string out;
  for (const auto& [bit, name] : kKinds)
    if (profile & bit) out.append(out.empty() ? "" : ",").append(name);
  return out;
}

/// A frequency in kHz, a level or a governor; empty if unset.
std::string frequency_name(std::uint32_t value) {
  constexpr auto kNames = std::to_array<NamedValue>({{0x80000001, "Low"},
                                                     {0x80000002, "Medium"},
                                                     {0x80000003, "High"},
                                                     {0x80000004, "Highm1"},
                                                     {0x88000000, "Conservative"},
                                                     {0x84000000, "OnDemand"},
                                                     {0x82000000, "Performance"},
                                                     {0x81000000, "PowerSave"},
                                                     {0x80800000, "UserSpace"},
                                                     {0x80400000, "SchedUtil"}});
  for (const auto& [number, name] : kNames)
    if (value == number) return std::string(name);
  return value == 0 || value == kNoVal32 ? "" : std::to_string(value);
}

/// The argument of --cpu-freq.
std::string frequency_option(const model::JobRequest& r) {
  const std::string low = frequency_name(r.cpu_freq_min), high = frequency_name(r.cpu_freq_max);
  const std::string governor = frequency_name(r.cpu_freq_gov);
  if (low.empty() || high.empty()) return high.empty() ? governor : high;
  return low + "-" + high + (governor.empty() ? "" : ":" + governor);
}

}  // namespace

std::vector<std::pair<std::string_view, std::string>> request_variables(const model::JobRequest& request) {
  std::vector<std::pair<std::string_view, std::string>> out;
  const auto add = [&](std::string_view name, std::string value) {
    if (!value.empty()) out.emplace_back(name, std::move(value));
  };
  add("SLURM_JOB_NAME", request.name.str());
  if (request.open_mode != 0) add("SLURM_OPEN_MODE", request.open_mode == open_mode::append ? "a" : "t");
  add("SLURM_ACCTG_FREQ", request.acctg_freq.str());
  if (!model::follows(request, model::ClientRule::exports_request)) return out;
  add("SLURM_PROFILE", profile_option(request.profile));
  add("SLURM_CPU_FREQ_REQ", frequency_option(request));
  add("SLURM_NETWORK", request.network.str());
  if (request.segment_size != 0) add("SLURM_JOB_SEGMENT_SIZE", std::to_string(request.segment_size));
  return out;
}

void add_array_variables(std::vector<std::string>& environment, const model::Job& job) {
  if (!job.array) return;
  environment.push_back(fmt::format("SLURM_ARRAY_TASK_COUNT={}", job.array->task_count));
  environment.push_back(fmt::format("SLURM_ARRAY_TASK_MAX={}", job.array->task_max));
  environment.push_back(fmt::format("SLURM_ARRAY_TASK_MIN={}", job.array->task_min));
  environment.push_back(fmt::format("SLURM_ARRAY_TASK_STEP={}", job.array->task_step));
}

}  // namespace flurm::ctld
