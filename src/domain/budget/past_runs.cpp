// budget/past_runs.cpp — see past_runs.hpp.
#include "budget/past_runs.hpp"

#include <algorithm>

namespace flurm::budget {

void PastRuns::add(const PastRun& run) {
  for (const Budget* budget : ledger_.covering(books_, run.demand.assoc, run.demand.account, run.start)) {
    const Amount cost = price_of(rate_of(run.demand, budget->terms(), books_), run.demand.seconds);
    if (cost == 0) continue;
    const auto has_ended = [&](const Grant& grant) {
      const std::optional<Period> period = period_from(grant, run.start);
      return period && period->begin <= run.start && period->end && period->end <= now_;
    };
    const bool is_late = std::ranges::any_of(budget->terms().grants, has_ended);
    const TimeS late_since = is_late ? begin_of_month(month_of(run.start)) : TimeS();
    sums_[{budget->terms().key(), {std::string(run.demand.account), run.user}, late_since}] +=
        {.runs = 1, .charged = run.is_refunded ? 0 : cost, .refunded = run.is_refunded ? cost : 0};
  }
}

std::vector<PastCosts> PastRuns::sums() const {
  std::vector<PastCosts> list;
  list.reserve(sums_.size());
  for (const auto& [key, costs] : sums_) list.push_back({std::get<0>(key), std::get<1>(key), costs, std::get<2>(key)});
  return list;
}

}  // namespace flurm::budget
