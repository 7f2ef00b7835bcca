// sched/explain/budget_obstacle.cpp — see budget_obstacle.hpp.
#include "sched/explain/budget_obstacle.hpp"

#include <algorithm>

#include "fmt/core.h"

namespace flurm::sched {

Obstacle budget_obstacle(const View& view, const budget::Quote& quote, std::string partition, TimeS now) {
  using budget::Cover;
  Obstacle found{.reason = static_cast<model::JobReason>(budget::pending_reason(quote, *view.books)),
                 .text = budget::shortfall_text(quote),
                 .about = Obstacle::About::budget,
                 .partition = std::move(partition),
                 .is_permanent = quote.cover() == Cover::no_time_limit};
  if (found.is_permanent) return found;
  if (quote.cover() == Cover::set_aside && view.budgets->lacks_charges()) {
    found.text = "After a restore, budgets are closed until accounting has reported the runs since the backup.";
    return found;
  }
  const budget::Budget present = quote.budget->at(now);
  found.detail = fmt::format("The job can cost {}; {} remain, of which {} are set aside.",
                             budget::amount_text(quote.price, present.terms().tres),
                             budget::hours_text(quote.funds.remaining()), budget::hours_text(quote.funds.set_aside));
  if (quote.cover() == Cover::set_aside) return found;
  found.until = present.covers_at(quote.price);
  found.is_permanent = !found.until;
  found.detail += found.until ? fmt::format(" It is renewed on {}.", budget::date_text(found.until))
                              : " No renewal will be enough for it.";
  return found;
}

bool has_set_aside(const budget::Ledger& ledger, JobId job, const budget::Quote& quote) {
  const budget::JobCharges* own = ledger.charges_of(job);
  return own && std::ranges::any_of(own->charges, [&](const budget::Charge& charge) {
           return !charge.draws.empty() && charge.budget == quote.budget->terms().key();
         });
}

}  // namespace flurm::sched
