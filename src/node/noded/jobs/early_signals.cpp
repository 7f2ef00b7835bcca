// noded/jobs/early_signals.cpp — see early_signals.hpp.
#include "noded/jobs/early_signals.hpp"

#include <algorithm>

namespace flurm::noded {

void EarlySignals::add(EarlySignal signal) {
  const std::optional<std::uint32_t> user = signal.user;
  signals_.push_back(signal);
  if (user && static_cast<std::size_t>(std::ranges::count(signals_, user, &EarlySignal::user)) > kPerUserMax)
    signals_.erase(std::ranges::find(signals_, user, &EarlySignal::user));
  if (signals_.size() <= kTotalMax) return;
  const auto of_user = std::ranges::find_if(signals_, [](const EarlySignal& each) { return each.user.has_value(); });
  signals_.erase(of_user != signals_.end() ? of_user : signals_.begin());
}

std::vector<EarlySignal> EarlySignals::take(std::uint32_t job_id, std::uint32_t step_id, std::uint32_t owner,
                                            TimeS created_at) {
  const auto is_for_step = [&](const EarlySignal& each) { return each.job_id == job_id && each.step_id == step_id; };
  std::vector<EarlySignal> valid;
  for (const EarlySignal& each : signals_)
    if (is_for_step(each) && each.user.value_or(owner) == owner && created_at <= each.created_by) valid.push_back(each);
  std::erase_if(signals_, is_for_step);
  return valid;
}

void EarlySignals::forget(std::uint32_t job_id) {
  std::erase_if(signals_, [&](const EarlySignal& each) { return each.job_id == job_id; });
}

}  // namespace flurm::noded
