// http_api/budget_requests.cpp — see budget_requests.hpp.
#include "http_api/budget_requests.hpp"

#include <fmt/ranges.h>
#include <algorithm>

#include "base/words.hpp"
#include "budget/terms_text.hpp"
#include "http_api/arguments.hpp"
#include "http_api/orders.hpp"
#include "io/clock.hpp"
#include "io/timer.hpp"
#include "state/accounting/budget_support.hpp"
#include "workload/budget_lines.hpp"

namespace flurm::api {
namespace {

using budget::Terms;

/// Turns one request into a change of the ledger that `state` has, and says what then holds.
class BudgetOrder {
 public:
  BudgetOrder(const State& state, const Arguments& arguments, TimeS now)
      : state_(state), arguments_(arguments), now_(now), ledger_(state.budgets ? *state.budgets : budget::Ledger()) {
    change_.revision = ledger_.revision();
  }

  /// Call it once. The change has then passed all checks.
  Result<void> make(std::string_view action) {
    struct Kind {
      std::string_view action, required, optional;
      Result<void> (BudgetOrder::*make)();
    };
    static constexpr Kind kKinds[] = {{"grant", "account,amount", "tres,name,every,from,until", &BudgetOrder::grant},
                                      {"change", "account,name", "tres,amount,until", &BudgetOrder::change_grant},
                                      {"revoke", "account,name", "tres", &BudgetOrder::revoke},
                                      {"set", "account", "tres,when_empty,warn_at", &BudgetOrder::set_rules},
                                      {"remove", "account", "tres", &BudgetOrder::remove},
                                      {"apply", "revision", "put,remove", &BudgetOrder::apply_lines}};
    const Kind& kind = *std::ranges::find(kKinds, action, &Kind::action);
    FLURM_TRY_VOID(check_arguments(kind.required, kind.optional));
    key_ = budget::known_spelling(
        {arguments_.text("account"), arguments_.has("tres") ? arguments_.text("tres") : "billing"}, *state_.books,
        state_.settings.cluster_name);
    const bool was_in_force = present_terms(key_) && ledger_.find(key_)->is_in_force(now_);
    FLURM_TRY_VOID((this->*kind.make)());
    FLURM_TRY_VOID(ledger_.change(change_, now_));
    if (present_terms(key_)) describe(*ledger_.find(key_), was_in_force);
    return {};
  }

  const budget::Change& change() const { return change_; }
  std::string message() const { return fmt::to_string(fmt::join(lines_, "\n")); }

 private:
  Result<void> check_arguments(std::string_view required, std::string_view optional) const {
    for (const std::string_view name : split_names(required))
      if (arguments_.text(std::string(name)).empty()) return fail(Errc::einval, "'{}' is missing", name);
    const std::string allowed = fmt::format("{},{}", required, optional);
    for (const auto& [name, value] : arguments_.all())
      if (std::ranges::count(split_names(allowed), name) == 0)
        return fail(Errc::einval, "unknown argument '{}'; allowed: {}", name, allowed);
    return {};
  }

  const Terms* present_terms(const budget::Key& key) const {
    const budget::Budget* found = ledger_.find(key);
    return found && !found->is_removed() ? &found->terms() : nullptr;
  }

  Result<Terms> existing_terms() const {
    if (const Terms* terms = present_terms(key_)) return *terms;
    return fail(Errc::einval, "account {} has no {} budget; see 'flurm budget list', and name another TRES with --tres",
                key_.first, key_.second);
  }

  Result<budget::Grant*> named_grant(Terms& terms) const {
    const auto found = std::ranges::find(terms.grants, arguments_.text("name"), &budget::Grant::name);
    if (found != terms.grants.end()) return &*found;
    return fail(Errc::einval, "account {0} has no grant of {1} named '{2}'; see 'flurm budget list {0}'", terms.account,
                terms.tres, arguments_.text("name"));
  }

  Result<void> read_grant(budget::Grant& grant) const {
    for (const auto& [key, value] : arguments_.all())
      if (key != "account" && key != "tres") FLURM_TRY_VOID(budget::set_grant_key(grant, key, value));
    return {};
  }

  Result<void> put_checked(Terms terms) {
    FLURM_TRY_VOID(state::check_budget_support(state_));
    FLURM_TRY_VOID(budget::check_form(terms));
    FLURM_TRY_VOID(budget::check_names(terms, *state_.books, state_.settings.cluster_name));
    change_.put.push_back(std::move(terms));
    return {};
  }

  void say(const std::string& line) { lines_.push_back(printable(line)); }
  void say_grant(const budget::Grant& grant) {
    say(fmt::format("Account {} has the grant '{}': {}.", key_.first, grant.name,
                    budget::grant_text(grant, key_.second)));
  }

  Result<void> grant() {
    Terms terms = existing_terms().value_or(Terms{.account = key_.first, .tres = key_.second});
    budget::Grant added;
    FLURM_TRY_VOID(read_grant(added));
    if (terms.grant(added.name))
      return fail(Errc::einval, "account {} already has a grant named '{}'; use 'flurm budget change', or another name",
                  terms.account, added.name);
    if (added.until && added.until <= now_)
      return fail(Errc::einval, "the grant would have expired already: {} is not in the future",
                  budget::date_text(added.until));
    for (int number = 1; added.name.empty(); ++number)
      if (std::string name = fmt::format("grant-{}", number); !terms.grant(name)) added.name = std::move(name);
    terms.grants.push_back(std::move(added));
    budget::fill_beginnings(terms, nullptr, now_);
    say_grant(terms.grants.back());
    return put_checked(std::move(terms));
  }

  Result<void> change_grant() {
    if (!arguments_.has("amount") && !arguments_.has("until"))
      return fail(Errc::einval, "give a new --amount or --until");
    FLURM_TRY(Terms terms, existing_terms());
    FLURM_TRY(budget::Grant* const changed, named_grant(terms));
    FLURM_TRY_VOID(read_grant(*changed));
    say_grant(*changed);
    return put_checked(std::move(terms));
  }

  /// Like a removal, it must work when the account or the QOS no longer exists.
  Result<void> revoke() {
    FLURM_TRY(Terms terms, existing_terms());
    FLURM_TRY(const budget::Grant* const revoked, named_grant(terms));
    say(fmt::format("The grant '{}' of account {} is revoked. Running jobs keep what they have set aside.",
                    revoked->name, terms.account));
    terms.grants.erase(terms.grants.begin() + (revoked - terms.grants.data()));
    if (terms.grants.empty())
      say(fmt::format("The budget has no grant left, but still applies; 'flurm budget remove {}' lifts the limit.",
                      terms.account));
    change_.put.push_back(std::move(terms));
    return {};
  }

  Result<void> set_rules() {
    if (!arguments_.has("when_empty") && !arguments_.has("warn_at"))
      return fail(Errc::einval, "give --when-empty or --warn-at");
    FLURM_TRY(Terms terms, existing_terms());
    for (const auto& [argument, key] : {std::pair{"when_empty", "whenempty"}, std::pair{"warn_at", "warnat"}})
      if (arguments_.has(argument)) FLURM_TRY_VOID(budget::set_budget_key(terms, key, arguments_.text(argument)));
    say(terms.warn_percent == 0
            ? fmt::format("The coordinators of account {} get no mail about its budget.", terms.account)
            : fmt::format("The coordinators of account {} get a mail when {}% of its budget is left.", terms.account,
                          terms.warn_percent));
    return put_checked(std::move(terms));
  }

  Result<void> remove() {
    FLURM_TRY_VOID(existing_terms());
    change_.removed.push_back(key_);
    say(fmt::format("The {} budget of account {} is removed, and no longer limits its jobs. Its statements are kept.",
                    key_.second, key_.first));
    return {};
  }

  /// The sender has shown a plan for one revision, and has spelt all names.
  Result<void> apply_lines() {
    if (arguments_.text("revision") != std::to_string(change_.revision))
      return fail(Errc::einval, "the budgets have changed since the plan was made");
    FLURM_TRY(workload::ListedBudgets put, workload::read_budget_lines(arguments_.text("put"), std::identity()));
    FLURM_TRY(const workload::ListedBudgets removed,
              workload::read_budget_lines(arguments_.text("remove"), std::identity()));
    for (auto& [key, listed] : put) {
      budget::fill_beginnings(listed.terms, present_terms(key), now_);
      FLURM_TRY_VOID(put_checked(std::move(listed.terms)));
    }
    for (const auto& each : removed) change_.removed.push_back(each.first);
    say(fmt::format("Changed {}.", count_text(put.size() + removed.size(), "budget")));
    return {};
  }

  void describe(const budget::Budget& changed, bool was_in_force) {
    const Terms& terms = changed.terms();
    if (!changed.is_in_force(now_))
      return say(fmt::format("The budget applies from {}. Jobs that start before then are not limited or charged.",
                             budget::date_text(changed.since())));
    say(fmt::format("Available now: {}. {}", budget::amount_text(changed.funds().available(), terms.tres),
                    budget::when_empty_sentence(terms)));
    if (!was_in_force)
      say("From now on, jobs of the account and its subaccounts need a time limit. Running jobs are not charged.");
  }

  const State& state_;
  const Arguments& arguments_;
  TimeS now_;
  budget::Ledger ledger_;
  budget::Key key_;  // of a request for one budget
  budget::Change change_;
  std::vector<std::string> lines_;
};

io::Task<Result<std::string>> try_budget_order(ctld::Controller& controller, const Asked& asked,
                                               const Arguments& arguments) {
  const auto state = controller.replica.snapshot();
  BudgetOrder order(*state, arguments, std::max(io::now(), state->now));
  const std::string& path = asked.request.path;
  if (const Result<void> made = order.make(std::string_view(path).substr(path.rfind('/') + 1)); !made)
    co_return fail(made.error());
  auto committing =
      commit_order(controller, asked, state::ChangeBudgets{std::make_shared<const budget::Change>(order.change())});
  const Result<void> committed = co_await committing;
  if (!committed) co_return fail(committed.error());
  co_return order.message();
}

}  // namespace

io::Task<http::Response> change_budgets(ctld::Controller& controller, const Asked& asked) {
  constexpr std::uint64_t kPauseMs = 50, kCommandMs = 2'000, kFileMs = 20'000;
  const Result<Arguments> arguments = Arguments::parse(asked.request.body);
  if (!arguments) co_return refusal(arguments.error());
  // Another operator may have been faster, and an account or a QOS that was just added may still be on its way here.
  const auto deadline = io::Deadline::in_ms(arguments->has("revision") ? kFileMs : kCommandMs);
  for (;;) {
    const Result<std::string> message = co_await try_budget_order(controller, asked, *arguments);
    if (message) co_return asked.answer(Json::object().set("message", *message));
    const Errc code = message.error().code;
    if ((code != Errc::outdated && code != Errc::invalid_account && code != Errc::invalid_qos) ||
        deadline.left_ms() == 0)
      co_return refusal(Error{code, printable(message.error().text)});
    auto pause = io::sleep(controller.loop, code == Errc::outdated ? 1 : kPauseMs);
    co_await pause;
  }
}

}  // namespace flurm::api
