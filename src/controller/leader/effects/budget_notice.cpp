// leader/effects/budget_notice.cpp — see budget_notice.hpp.
#include "leader/effects/budget_notice.hpp"

#include "acct/coordinators.hpp"
#include "budget/ledger.hpp"
#include "io/worker.hpp"
#include "leader/programs/mail.hpp"

namespace flurm::ctld {
namespace {

MailText budget_mail(const budget::Budget& budget, const std::string& cluster) {
  const budget::Terms& terms = budget.terms();
  const budget::Funds funds = budget.funds();
  MailText text{
      .subject = fmt::format("The budget of account {} on {} is near its end: {} left", terms.account, cluster,
                             budget::amount_text(funds.remaining(), terms.tres)),
      .body = fmt::format("Account {} has used {} of {}. Running jobs have set aside {} more.\n", terms.account,
                          budget::hours_text(funds.charged), budget::amount_text(funds.granted, terms.tres),
                          budget::hours_text(funds.set_aside))};
  if (const TimeS end = budget.runs_out_at(); end && funds.remaining() != 0)
    text.body += fmt::format("At this rate, the budget runs out at {}.\n", budget::date_text(end));
  if (const TimeS end = budget.ends_at())
    text.body += fmt::format("Its last grant ends on {}.\n", budget::date_text(end));
  if (const TimeS renewal = budget.renews_at())
    text.body += fmt::format("It is renewed on {}.\n", budget::date_text(renewal));
  text.body +=
      fmt::format("{}\n\nFor details, run: flurm balance {}\n", budget::when_empty_sentence(terms), terms.account);
  return text;
}

}  // namespace

io::Task<> BudgetNotice::run() {
  const auto& mail = effect_.as<state::effect::BudgetMail>();
  const auto state = snapshot();
  const budget::Budget* budget = state->budgets->find({mail.account, mail.tres});
  if (budget && !budget->is_removed()) {
    const MailText text = budget_mail(*budget, state->settings.cluster_name);
    const acct::Coordinated coordinators = acct::coordinators_of(*state->books, mail.account);
    log(Level::warn, "budget.near_end",
        {{"account", mail.account}, {"tres", mail.tres}, {"coordinators", coordinators.size()}});
    for (const auto& each : coordinators) {
      if (!leads()) co_return;
      co_await gate_.enter(kNoVal32);
      auto work = io::on_slow_worker(context_.loop, [config = context_.config, user = each.first, text] {
        return send_mail(*config, default_recipient(*config, user), text, {});
      });
      const Result<void> sent = co_await work;
      gate_.leave(kNoVal32);
      if (!sent) log(Level::error, "budget.mail_failed", {{"user", each.first}, {"error", sent.error().text}});
    }
  }
  co_await finish();
}

}  // namespace flurm::ctld
