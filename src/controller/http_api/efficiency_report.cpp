// http_api/efficiency_report.cpp — see efficiency_report.hpp.
#include "http_api/efficiency_report.hpp"

#include <algorithm>
#include <map>
#include <span>

#include "acct/job.hpp"
#include "http_api/efficiency_sums.hpp"
#include "http_api/history.hpp"
#include "http_api/past_job.hpp"
#include "http_api/report_query.hpp"

namespace flurm::api {
namespace {

/// Reads the runs that ended in a period, in queries whose periods adapt to the number of records.
class EndedRuns {
 public:
  EndedRuns(AccountingReader& reader, auth::Users& users, const Asked& asked, wire::JobCond condition)
      : reader_(reader), names_(users), asked_(asked), condition_(std::move(condition)) {
    condition_.flags = wire::JobCond::all_runs;
    for (const std::uint32_t flag : {acct::job_requeue_flag, acct::job_resizing_flag})
      condition_.state_list.push_back(std::to_string(flag));
  }

  /// Returns the time from which on all runs were added.
  Result<TimeS> read(ReportPeriod period, Efficiency& sums) {
    constexpr std::int64_t kShortestS = 60, kLongestS = 4 * state::Goodput::kDayS;
    constexpr std::size_t kFew = 1000, kMany = 10'000, kRecordsMax = 200'000;
    constexpr std::uint64_t kTimeMaxMs = 20'000;
    const auto deadline = io::Deadline::in_ms(kTimeMaxMs);
    TimeS end = period.until + 1;
    std::size_t count = 0;
    for (std::int64_t length_s = kShortestS; end > period.since && count < kRecordsMax && deadline.left_ms() != 0;) {
      const TimeS begin = std::max(period.since, end - length_s);
      const Result<std::size_t> added = add_period(begin, end, sums);
      if (!added && length_s == kShortestS) return fail(added.error());
      // After a quiet time, a long period can hold too many jobs for one response.
      length_s = !added           ? kShortestS
                 : *added < kFew  ? std::min(4 * length_s, kLongestS)
                 : *added > kMany ? std::max(length_s / 4, kShortestS)
                                  : length_s;
      count += added.value_or(0);
      if (added) end = begin;
    }
    // One without a batch step may be the rest of a run that began earlier.
    for (const auto& [key, record] : unjoined_) add_record(record, sums, batch_step_of(record) == nullptr);
    return end;
  }

 private:
  /// Returns the size of the response.
  Result<std::size_t> add_period(TimeS begin, TimeS end, Efficiency& sums) {
    condition_.usage_start = begin;
    condition_.usage_end = end;
    FLURM_TRY(std::vector<wire::JobRec> records, reader_.jobs(condition_));
    std::ranges::sort(records, std::greater(), &wire::JobRec::submit);
    for (wire::JobRec& each : records)
      if (each.end >= begin && each.end < end && is_visible(each)) take(std::move(each), sums);
    std::erase_if(unjoined_, [&](const auto& each) {
      const bool is_whole = each.second.submit >= begin;
      if (is_whole) add_record(each.second, sums);
      return is_whole;
    });
    return records.size();
  }

  /// A promotion or a new size ends a record, and begins another that is submitted and started at that moment. The
  /// later one must be taken first. Steps stay in the record in which they began.
  void take(wire::JobRec record, Efficiency& sums) {
    if (record.state & acct::job_resizing_flag) {
      auto rest = unjoined_.extract({record.jobid, record.end});
      if (!rest) return;  // the run has not ended in the report's period
      if (rest.mapped().tres_alloc_str == record.tres_alloc_str)
        record = joined(record, std::move(rest.mapped()));
      else
        add_record(rest.mapped(), sums, true);
    }
    if (record.submit != record.start) return add_record(record, sums);
    const std::pair key(record.jobid, record.submit);
    unjoined_.emplace(key, std::move(record));
  }

  static wire::JobRec joined(const wire::JobRec& first, wire::JobRec rest) {
    rest.submit = first.submit;
    rest.start = first.start;
    rest.elapsed += first.elapsed;
    rest.steps.insert(rest.steps.begin(), first.steps.begin(), first.steps.end());
    return rest;
  }

  bool is_visible(const wire::JobRec& record) const {
    return reader_.shows(record) &&
           asked_.viewer.may(Action::view_usage, {.uid = record.uid, .account = record.account});
  }

  void add_record(const wire::JobRec& record, Efficiency& sums, bool is_part = false) {
    model::Job job = job_of_record(*asked_.state, names_, record);
    if (!job.allocation) return;
    if (!state::measures_memory(asked_.config->job_acct_gather_type)) job.used.node_memory_bytes = 0;
    std::uint64_t tasks = 1;
    for (const wire::StepRec& step : record.steps) tasks = std::max<std::uint64_t>(tasks, step.ntasks);
    sums.add(job, is_part ? state::RunEnd::unfinished : state::end_of_run(job), tasks);
  }

  AccountingReader& reader_;
  UserNames names_;
  const Asked& asked_;
  wire::JobCond condition_;
  std::map<std::pair<std::uint32_t, TimeS>, wire::JobRec> unjoined_;  // may be the rest of a run; by ID and submit time
};

void add_subaccounts(const State& state, std::vector<std::string>& accounts) {
  for (std::size_t i = 0; i < accounts.size(); ++i)
    if (const acct::Assoc* parent = state.books->account_assoc(state.settings.cluster_name, accounts[i]))
      for (const acct::Assoc* each : state.books->sub_accounts(parent->id)) accounts.push_back(each->account);
}

Json use_json(const UseOfRequest& use) {
  const auto rounded = [](double value) { return std::round(value * 1000) / 1000; };
  const std::optional<double> percent = use.percent();
  return Json::object()
      .set("requested_hours", rounded(use.requested / 3600))
      .set("measured_hours", rounded(use.measured / 3600))
      .set("used_hours", percent ? std::optional(rounded(use.used / 3600)) : std::nullopt)
      .set("used_percent", percent.transform(rounded));
}

Json efficiency_json(std::string_view name, const EfficiencySums& sums) {
  return Json::object()
      .set("name", name)
      .set("runs", sums.runs)
      .set("cpus", use_json(sums.cpus))
      .set("memory_gib", use_json(sums.memory_gib))
      .set("time", use_json(sums.time))
      .set("gpus", use_json(sums.gpus));
}

std::string use_cells(const UseOfRequest& use) {
  const double hours = use.requested / 3600;
  const std::optional<double> percent = use.percent();
  return fmt::format("{:>13.{}f}{:>6}", hours, hours < 10 ? 2 : 0, percent ? fmt::format("{:.0f}%", *percent) : "-");
}

/// Those that held most CPUs come first.
void add_efficiency_table(Report& report, const char* key, const char* title,
                          const std::map<std::string, EfficiencySums>& by_name, bool has_gpus) {
  std::vector<std::pair<std::string, EfficiencySums>> rows(by_name.begin(), by_name.end());
  std::ranges::stable_sort(rows, std::greater(), [](const auto& each) { return each.second.cpus.requested; });
  const auto head = [](const char* name) { return fmt::format("{:>13}{:>6}", name, "used"); };
  if (!rows.empty())
    report.text += fmt::format("\n{:<16}{:>7}{}{}{}{}\n", title, "runs", head("CPU hours"), head("GiB hours"),
                               head("limit hours"), has_gpus ? head("GPU hours") : "");
  Json list = Json::list();
  for (const auto& [name, sums] : rows) {
    list.add(efficiency_json(name, sums));
    report.text += fmt::format("  {:<14}{:>7}{}{}{}{}\n", name.empty() ? "(none)" : printable(name), sums.runs,
                               use_cells(sums.cpus), use_cells(sums.memory_gib), use_cells(sums.time),
                               has_gpus ? use_cells(sums.gpus) : "");
  }
  report.json.set(key, list);
}

void add_smaller_requests(Report& report, const std::vector<SmallerRequest>& all) {
  constexpr std::size_t kListedMax = 1000, kPrintedMax = 20, kNameCharsMax = 40;
  Json list = Json::list();
  for (const SmallerRequest& each : std::span(all).first(std::min(all.size(), kListedMax)))
    list.add(Json::object()
                 .set("user", each.user)
                 .set("account", each.account)
                 .set("job_name", each.name)
                 .set("runs", each.runs)
                 .set("requested", each.requested)
                 .set("options", each.advised));
  report.json.set("advice", list).set("advice_count", all.size());
  if (!all.empty()) report.text += "\nRequests that would have done\n";
  for (const SmallerRequest& each : std::span(all).first(std::min(all.size(), kPrintedMax)))
    report.text += fmt::format("  {}, {}: {} with {}\n    {}\n", printable(each.user),
                               printable(as_utf8(each.name, kNameCharsMax)), count_text(each.runs, "run"),
                               each.requested, each.advised);
  if (all.size() > kPrintedMax)
    report.text += fmt::format("  and {} more; see --user or --json\n", all.size() - kPrintedMax);
}

void add_efficiency_notes(Report& report, const EfficiencySums& total, const conf::Config& config) {
  Json notes = Json::list();
  const auto note = [&](bool applies, const std::string& text) {
    if (!applies) return;
    report.text += (notes.empty() ? "\n" : "") + text + "\n";
    notes.add(text);
  };
  const auto note_unmeasured = [&](const UseOfRequest& use, const char* what) {
    note(use.requested != 0 && use.measured == 0, fmt::format("The use of {} was not measured.", what));
    note(use.measured != 0 && use.measured < 0.99 * use.requested,
         fmt::format("The use of {} was measured for {:.0f}% of the hours; the percentages refer to those.", what,
                     100 * use.measured / use.requested));
  };
  note_unmeasured(total.cpus, "CPUs");
  note_unmeasured(total.memory_gib, "memory");
  note_unmeasured(total.gpus, "GPUs");
  note(total.runs != 0 && !state::measures_memory(config.job_acct_gather_type),
       "Set JobAcctGatherType in slurm.conf to measure what jobs use.");
  report.json.set("notes", notes);
}

}  // namespace

Result<Report> efficiency_report(AccountingReader& reader, auth::Users& users, const Asked& asked) {
  FLURM_TRY_VOID(check_parameters(asked, "since, until, days, user, account, format"));
  FLURM_TRY(const ReportPeriod period, report_period(asked, io::now(), 7));
  FLURM_TRY(wire::JobCond condition, ended_jobs_of(users, asked));
  add_subaccounts(*asked.state, condition.acct_list);
  Efficiency sums;
  FLURM_TRY(const TimeS since, EndedRuns(reader, users, asked, std::move(condition)).read(period, sums));

  const EfficiencySums& total = sums.total();
  std::string summary = fmt::format("{} ended from {} to {}.", count_text(total.runs, "run"), local_time_text(since),
                                    local_time_text(period.until));
  if (since > period.since)
    summary += " Earlier runs were not read, because there are too many; use --until, --user or --account.";
  Report report{Json::object()
                    .set("summary", summary)
                    .set("since", since)
                    .set("until", period.until)
                    .set("complete", since == period.since)
                    .set("total", efficiency_json("", total)),
                summary + "\n"};
  add_efficiency_table(report, "users", "User", sums.users(), total.gpus.requested != 0);
  add_efficiency_table(report, "accounts", "Account", sums.accounts(), total.gpus.requested != 0);
  add_smaller_requests(report, sums.advice());
  add_efficiency_notes(report, total, *asked.config);
  return report;
}

}  // namespace flurm::api
