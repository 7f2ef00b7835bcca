// http_api/history.cpp — see history.hpp.
#include "http_api/history.hpp"

#include <set>

#include "acct/job.hpp"
#include "base/numbers.hpp"
#include "base/utf8.hpp"
#include "base/words.hpp"
#include "conf/lines.hpp"
#include "http_api/past_job.hpp"
#include "http_api/report_query.hpp"
#include "rpc/accounting.hpp"

namespace flurm::api {
namespace {

constexpr std::int64_t kDayS = 86'400, kFirstPeriodS = 60;
constexpr std::uint64_t kPageMs = 500;
constexpr std::size_t kFewRecords = 1000;

/// Orders jobs by their end, then by ID. It is the cursor of the API.
std::uint64_t position_of(TimeS end, std::uint32_t job_id) { return static_cast<std::uint64_t>(end.v) << 32 | job_id; }
TimeS time_at(std::uint64_t position) { return {static_cast<std::int64_t>(position >> 32)}; }
std::uint64_t record_position(const wire::JobRec& record) { return position_of(record.end, record.jobid); }

struct HistoryQuery {
  wire::JobCond condition{};
  std::string name;  ///< a part of it, in lower case
  std::uint64_t job = 0, limit = 0, cursor = 0;
  TimeS since, until;

  bool matches(const wire::JobRec& record) const {
    const auto allows = [](const std::vector<std::string>& list, const std::string& value) {
      return list.empty() || std::ranges::count(list, value) != 0;
    };
    return allows(condition.state_list, std::to_string(record.state)) && allows(condition.acct_list, record.account) &&
           allows(condition.userid_list, std::to_string(record.uid)) &&
           allows(condition.partition_list, record.partition) && record.end <= until &&
           conf::lower(record.jobname).contains(name);
  }
};

Result<std::vector<std::string>> final_states(const std::string& names) {
  std::set<std::string> numbers;
  for (const std::string_view name : split_names(names)) {
    const auto base = model::job_base_from_name(name);
    if (!base || *base < model::JobBase::complete)
      return fail(Errc::einval, "invalid state={}; allowed: final states such as completed, failed, timeout", name);
    numbers.insert(std::to_string(static_cast<unsigned>(*base)));
  }
  if (numbers.empty())
    for (std::uint32_t state = acct::job_complete; state <= acct::job_oom; ++state)
      numbers.insert(std::to_string(state));
  return std::vector(numbers.begin(), numbers.end());
}

/// slurmdbd puts these into SQL, and we ask with SlurmUser's rights.
Result<std::vector<std::string>> plain_name(const std::string& name) {
  const auto is_plain = [](unsigned char c) {
    return c >= ' ' && !std::string_view("'\"`\\;").contains(static_cast<char>(c));
  };
  if (!std::ranges::all_of(name, is_plain))
    return fail(Errc::einval, "invalid account or partition; allowed: names without quotes, backslashes or semicolons");
  return name.empty() ? std::vector<std::string>() : std::vector{name};
}

Result<HistoryQuery> history_query(auth::Users& users, const Asked& asked) {
  FLURM_TRY_VOID(check_parameters(asked, "user, account, partition, state, name, job, since, until, limit, cursor"));
  HistoryQuery query{.name = conf::lower(as_utf8(asked.parameter("name")))};
  FLURM_TRY(query.condition, ended_jobs_of(users, asked));
  if (!query.name.empty()) query.condition.format_list = {std::string(rpc::kJobNameHint) + query.name};
  FLURM_TRY(const auto until, asked.number("until", kNoVal32, 1, kNoVal32));
  query.until = std::min(TimeS{static_cast<std::int64_t>(until)}, io::now());
  FLURM_TRY(const auto since,
            asked.number("since", std::max<std::int64_t>(query.until.v - 30 * kDayS, 0), 0, kNoVal32));
  query.since = {std::max<std::int64_t>(static_cast<std::int64_t>(since), 1)};
  FLURM_TRY(query.job, asked.number("job", 0, 1, kNoVal32 - 1));
  FLURM_TRY(query.limit, asked.number("limit", 50, 1, 1000));
  FLURM_TRY(query.cursor, asked.number("cursor", kInfinite64, 0, kInfinite64));
  query.cursor = std::min(query.cursor, position_of(query.until + 1, 0));
  return query;
}

class HistoryPage {
 public:
  HistoryPage(AccountingReader& reader, auth::Users& users, const State& state, HistoryQuery query)
      : reader_(reader), names_(users), state_(state), query_(std::move(query)), cursor_(query_.cursor) {}

  Result<Report> read() {
    FLURM_TRY(const bool is_last, query_.job != 0 ? read_job() : read_periods());
    return Report{Json::object()
                      .set("jobs", rows_)
                      .set("searched_to", is_last ? TimeS{} : time_at(cursor_))
                      .set("cursor", is_last ? std::nullopt : std::optional(std::to_string(cursor_))),
                  ""};
  }

 private:
  /// These three return whether they came to the end.
  Result<bool> read_job() {
    FLURM_TRY(auto records, reader_.jobs(records_of(static_cast<std::uint32_t>(query_.job), wire::JobCond::no_steps)));
    return add(records);
  }

  Result<bool> read_periods() {
    const std::int64_t longest_s = query_.condition.userid_list.empty() ? kDayS : 8 * kDayS;
    for (std::int64_t period_s = kFirstPeriodS; cursor_ > position_of(query_.since, 0);) {
      if (must_stop()) return false;
      wire::JobCond condition = query_.condition;
      condition.usage_end = time_at(cursor_ - 1) + 1;
      condition.usage_start = std::max(query_.since, condition.usage_end - period_s);
      auto response = reader_.jobs(condition);
      // After a quiet time, a long period can hold too many jobs. The next page starts there with a short one.
      if (!response && period_s > kFirstPeriodS) return false;
      FLURM_TRY(auto records, std::move(response));
      if (records.size() < kFewRecords) period_s = std::min(4 * period_s, longest_s);
      std::erase_if(records, [&](const wire::JobRec& each) { return each.end < condition.usage_start; });
      FLURM_TRY(const bool added_all, add(records));
      if (!added_all) return false;
      cursor_ = position_of(condition.usage_start, 0);
    }
    return true;
  }

  Result<bool> add(const std::vector<wire::JobRec>& records) {
    std::map<std::uint64_t, const wire::JobRec*, std::greater<>> found;
    for (const wire::JobRec& each : records)
      if (record_position(each) < cursor_ && is_wanted(each)) found[record_position(each)] = &each;
    for (const auto& [position, record] : found) {
      if (record->array_job_id == 0 || query_.job != 0) {
        if (count_ == query_.limit) return false;
        add_row(*record, std::nullopt);
      } else if (arrays_.insert(record->array_job_id).second) {
        if (must_stop()) return false;
        FLURM_TRY_VOID(add_array(*record));
      }
      cursor_ = position;
    }
    return true;
  }

  /// An array is listed where its last matching task is, with the number of tasks in each state.
  Result<void> add_array(const wire::JobRec& last) {
    FLURM_TRY(const auto tasks, reader_.jobs(records_of(last.array_job_id, wire::JobCond::no_steps)));
    std::map<std::string_view, std::uint64_t> counts;
    for (const wire::JobRec& task : tasks) {
      if (task.array_job_id != last.array_job_id || !reader_.shows(task)) continue;
      if (record_position(task) >= query_.cursor && is_wanted(task)) return {};  // on an earlier page
      const model::Job job = job_of_record(state_, names_, task);
      counts[model::job_state_name(job.state)] += job.pending_count();
    }
    Json states = Json::object();
    for (const auto& [name, count] : counts) states.set(name, count);
    add_row(last, Json::object().set("id", last.array_job_id).set("tasks", states));
    return {};
  }

  void add_row(const wire::JobRec& record, const std::optional<Json>& array) {
    ++count_;
    rows_.add(Json::object()
                  .set("job", job_json(state_, job_of_record(state_, names_, record)))
                  .set("exit_code", exit_code_text(record.exitcode))
                  .set("array", array));
  }

  bool is_wanted(const wire::JobRec& record) const { return reader_.shows(record) && query_.matches(record); }
  bool must_stop() const { return count_ == query_.limit || (deadline_.left_ms() == 0 && cursor_ != query_.cursor); }

  AccountingReader& reader_;
  UserNames names_;
  const State& state_;
  const HistoryQuery query_;
  const io::Deadline deadline_ = io::Deadline::in_ms(kPageMs);
  std::uint64_t cursor_;  ///< everything from this position on has been considered
  std::uint64_t count_ = 0;
  std::set<std::uint32_t> arrays_;
  Json rows_ = Json::list();
};

}  // namespace

Result<wire::JobCond> ended_jobs_of(auth::Users& users, const Asked& asked) {
  wire::JobCond condition{.flags = wire::JobCond::no_steps};
  if (const std::string name = asked.parameter("user"); !name.empty()) {
    const auto user = users.by_name_or_number(name);
    if (!user && !as_number<std::uint32_t>(name))
      return auth::is_outage(user.error()) ? fail(Errc::communications_connection, "{}", user.error().text)
                                           : fail(Errc::einval, "unknown user '{}'", name);
    condition.userid_list = {std::to_string(user ? user->uid : *as_number<std::uint32_t>(name))};
  }
  FLURM_TRY(condition.acct_list, plain_name(conf::lower(asked.parameter("account"))));
  FLURM_TRY(condition.partition_list, plain_name(asked.parameter("partition")));
  FLURM_TRY(condition.state_list, final_states(asked.parameter("state")));
  return condition;
}

Result<Report> job_history(AccountingReader& reader, auth::Users& users, const Asked& asked) {
  FLURM_TRY(HistoryQuery query, history_query(users, asked));
  return HistoryPage(reader, users, *asked.state, std::move(query)).read();
}

}  // namespace flurm::api
