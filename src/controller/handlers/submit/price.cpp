// handlers/submit/price.cpp — see price.hpp.
#include "handlers/submit/price.hpp"

#include <algorithm>

#include "base/utf8.hpp"
#include "base/words.hpp"
#include "handlers/submit/submission.hpp"
#include "sched/types/demand.hpp"

namespace flurm::ctld {
namespace {

using budget::Cover;

/// What the scheduler may allocate beyond the request; empty if nothing is known. Reading all nodes would slow
/// submissions down, so the first node of a partition stands for the others.
std::string_view dearer_allocation(const state::ClusterState& state, const model::Job& job) {
  const model::JobRequest& request = *job.request;
  const std::vector<std::string_view> names = split_names(job.partition);
  const model::Partition* partition = names.empty() ? nullptr : state.partition(names.front());
  const model::Node* node = partition && !partition->nodes.empty() ? state.node(partition->nodes.front()) : nullptr;
  if (!node) return "";
  const sched::Demand demand = sched::make_demand(request, *partition, state.settings);
  if (demand.whole_node) return "whole nodes";
  if (demand.unit == sched::Unit::socket) return "whole sockets";
  if (request.max_nodes != kNoVal32 && request.max_nodes > request.min_nodes) return "further nodes";
  if (demand.unit != sched::Unit::cpu && node->config.threads > 1) return "whole cores";
  return names.size() > 1 ? "another partition" : "";
}

std::string outcome_of_shortfall(const state::ClusterState& state, const budget::Quote& quote, TimeS now) {
  const budget::Terms& terms = quote.budget->terms();
  if (quote.cover() == Cover::set_aside)
    return state.budgets->lacks_charges() ? "The job will wait until the budgets have been restored."
                                          : fmt::format("The job will wait for running jobs, which have set aside {}.",
                                                        budget::hours_text(quote.funds.set_aside));
  if (terms.when_empty == budget::WhenEmpty::move && budget::check_qos(terms, *state.books))
    return fmt::format("The job will move to QOS {}.", terms.qos);
  if (const TimeS renewal = quote.budget->at(now).covers_at(quote.price))
    return fmt::format("The job will wait until the budget is renewed on {}.", budget::date_text(renewal));
  return "No renewal will cover the job, so it cannot start without a further grant.";
}

}  // namespace

const budget::Quote& tightest_quote(const std::vector<budget::Quote>& quotes) {
  return *std::ranges::max_element(quotes, {}, [](const budget::Quote& each) {
    return std::pair(each.cover(), static_cast<double>(each.price) / static_cast<double>(each.funds.available() + 1));
  });
}

std::string price_text(const state::ClusterState& state, const model::Job& job,
                       const std::vector<budget::Quote>& quotes, std::uint32_t tasks, TimeS now) {
  const budget::Quote& quote = tightest_quote(quotes);
  const budget::Terms& terms = quote.budget->terms();
  if (quote.cover() == Cover::no_time_limit) return printable(budget::shortfall_text(quote));
  const budget::Amount all = budget::price_of(static_cast<double>(quote.price), tasks);
  std::string text = fmt::format(
      "As requested, {} costs {} {}", tasks == 1 ? "this job" : "each task", quote.price == 0 ? "no" : "up to",
      quote.price == 0 ? terms.tres + " hours" : budget::amount_text(quote.price, terms.tres));
  if (tasks > 1 && all != 0) text += fmt::format(", and all {} tasks up to {}", tasks, budget::hours_text(all));
  const acct::Qos* qos = state.books->qos.find(quote.qos);
  if (qos && quote.qos != job.qos) text += fmt::format(" in QOS {}", qos->name);
  if (const std::string_view dearer = dearer_allocation(state, job);
      !dearer.empty() && !(qos && qos->name == terms.qos))
    text += fmt::format(" ({} can cost more)", dearer);
  text += fmt::format("; account {} has {} available.", terms.account, budget::hours_text(quote.funds.available()));
  if (quote.cover() != Cover::enough)
    text += " " + outcome_of_shortfall(state, quote, now);
  else if (all > quote.funds.remaining())
    text += " That may not be enough for all tasks.";
  return printable(text);
}

model::Job after_move_by_budget(const state::ClusterState& state, model::Job job, TimeS now) {
  const std::vector<budget::Quote> quotes = state::quote_request(state, job, now);
  const budget::Quote* worst = budget::worst_shortfall(quotes);
  if (!worst || worst->cover() != budget::Cover::empty) return job;
  const acct::Qos* qos = state.books->find_qos(worst->budget->terms().qos);
  if (!qos || qos->deleted) return job;
  auto request = std::make_shared<model::JobRequest>(*job.request);
  request->qos = qos->name;
  request->qos_list.clear();
  job.request = std::move(request);
  job.qos = qos->id;
  return job;
}

void add_price(std::string& words, const state::ClusterState& state, const state::SubmitJob& command, TimeS now) {
  if (!state.budgets) return;
  Result<model::Job> job = trial_job(state, command, now);
  if (!job) return;
  if (command.buffer) job->buffer = std::make_shared<const model::BurstBuffer>(*command.buffer);
  const std::vector<budget::Quote> quotes = state::quote_request(state, *job, now);
  if (quotes.empty()) return;
  if (!words.empty()) words += '\n';
  words += price_text(state, *job, quotes, command.array ? command.array->pending.count() : 1, now);
}

}  // namespace flurm::ctld
