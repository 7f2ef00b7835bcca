// http_api/quotas.cpp — see quotas.hpp.
#include "http_api/quotas.hpp"

#include "acct/loans.hpp"
#include "acct/tres_name.hpp"
#include "base/text_table.hpp"
#include "state/accounting/accounting.hpp"

namespace flurm::api {
namespace {

class QuotaRows {
 public:
  explicit QuotaRows(const acct::Books& books) : books_(books) {}

  /// Use and loans are shown in the TRES that the quotas limit.
  void add(const acct::AccountLoans& loans) {
    acct::TresCounts limited;
    for (const acct::Quota& quota : loans.quotas) limited.insert(quota.limit.begin(), quota.limit.end());
    const acct::TresCounts& shown = limited.empty() ? loans.borrowed : limited;
    Json quotas = Json::list();
    std::string borrowed = loans.borrowing_jobs == 0 ? "-"
                                                     : fmt::format("{} in {}", counts_text(loans.borrowed, shown),
                                                                   count_text(loans.borrowing_jobs, "job"));
    for (const acct::Quota& quota : loans.quotas) {
      quotas.add(Json::object()
                     .set("qos", quota.qos)
                     .set("shared", quota.is_shared)
                     .set("limit", counts_json(quota.limit, quota.limit))
                     .set("used", counts_json(quota.used, quota.limit)));
      rows_.push_back({loans.account, quota.qos,
                       counts_text(quota.limit, quota.limit) + (quota.is_shared ? " (shared)" : ""),
                       counts_text(quota.used, quota.limit), std::exchange(borrowed, "")});
    }
    if (loans.quotas.empty()) rows_.push_back({loans.account, "-", "-", "-", borrowed});
    json_.add(Json::object()
                  .set("account", loans.account)
                  .set("quotas", quotas)
                  .set("borrowed", counts_json(loans.borrowed, shown))
                  .set("borrowing_jobs", loans.borrowing_jobs));
  }

  Report finish() && { return {json_, json_.empty() ? "" : "Quotas\n" + text_table(rows_, rows_.front().size())}; }

 private:
  using NamedCounts = std::vector<std::pair<std::string, std::uint64_t>>;

  /// One for each TRES of `shown`.
  NamedCounts named(const acct::TresCounts& counts, const acct::TresCounts& shown) const {
    NamedCounts all;
    for (const auto& each : shown)
      if (const acct::Tres* tres = books_.tres.find(each.first))
        all.emplace_back(acct::tres_name(*tres), counts.contains(each.first) ? counts.find(each.first)->second : 0);
    return all;
  }
  std::string counts_text(const acct::TresCounts& counts, const acct::TresCounts& shown) const {
    std::string text;
    for (const auto& [name, count] : named(counts, shown))
      text += fmt::format("{}{}={}{}", text.empty() ? "" : ",", name, count, name == "mem" ? "M" : "");
    return text;
  }
  Json counts_json(const acct::TresCounts& counts, const acct::TresCounts& shown) const {
    Json list = Json::list();
    for (const auto& [name, count] : named(counts, shown))
      list.add(Json::object().set("tres", name).set("count", count));
    return list;
  }

  const acct::Books& books_;
  Json json_ = Json::list();
  TextRows rows_{{"ACCOUNT", "QOS", "QUOTA", "USED", "BORROWED"}};
};

}  // namespace

Report quota_report(const State& state, const std::function<bool(const std::string& account)>& is_shown) {
  const auto books = state::books_with_absolute_limits(state);
  QuotaRows rows(*books);
  const auto partition_named = [&](std::string_view name) { return state.partition(name); };
  for (const acct::AccountLoans& each : acct::account_loans(*books, state.settings, state.active, partition_named))
    if (is_shown(each.account)) rows.add(each);
  return std::move(rows).finish();
}

}  // namespace flurm::api
