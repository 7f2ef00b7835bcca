// store/records.cpp — jobs, steps, events: found and written.
#include <algorithm>
#include <map>
#include <numeric>
#include <span>
#include <tuple>
#include <utility>

#include "base/words.hpp"
#include "store/columns.hpp"
#include "store/id_lists.hpp"
#include "store/spans.hpp"
#include "store/store.hpp"
#include "store/where.hpp"

namespace flurm::store {

namespace {

/// MariaDB reads the whole table while its statistics say that it is small, as they may after an import. Only for
/// questions that the index always serves best: for all jobs of some years, to read the table is right.
std::string by_index(const Session& session, const std::string& table, const std::string& index) {
  return session.kind() == Place::Kind::mysql ? table + " FORCE INDEX (" + index + ")" : table;
}

/// One condition that holds where any of them does.
Condition any_of(std::vector<Condition> conditions) {
  Condition all;
  for (Condition& each : conditions) {
    all.sql += (all.sql.empty() ? "((" : ") OR (") + each.sql;
    std::ranges::move(each.values, std::back_inserter(all.values));
  }
  all.sql += "))";
  return all;
}

template <class T>
std::optional<T> first(std::vector<T> list) {
  if (list.empty()) return std::nullopt;
  return std::move(list.front());
}

/// A LIKE pattern for at least the lower-case texts that contain `part`. It has the longest run of characters that all
/// databases treat alike; '_' also matches itself.
std::string pattern_containing(std::string_view part) {
  constexpr std::size_t kPartMax = 255;
  std::string longest, run;
  for (const char c : part.substr(0, kPartMax)) {
    if (c < ' ' || c > '~' || c == '%' || c == '\\')
      run.clear();
    else
      run += lower_letter(c);
    if (run.size() > longest.size()) longest = run;
  }
  return "%" + longest + "%";
}

/// Long lists are left out, and texts beyond ASCII, in which each database has its own idea of case.
void add_hints(Where& where, Place::Kind kind, const JobFilter::Hints& hints) {
  const auto numbers = [&](const char* column, const std::vector<std::uint32_t>& list) {
    if (list.size() <= kIdsMax) where.in(column, list);
  };
  const auto lowered = [&](const std::string& column) {
    return "LOWER(" + column + (kind == Place::Kind::pgsql ? " COLLATE \"C\")" : ")");
  };
  const auto words = [&](const std::string& column, std::vector<std::string> list) {
    if (list.size() > kIdsMax) return;
    for (std::string& word : list) {
      if (std::ranges::any_of(word, [](unsigned char c) { return c < ' ' || c > '~'; })) return;
      std::ranges::transform(word, word.begin(), lower_letter);
    }
    where.in(lowered(column), list);
  };
  if (!hints.name_part.empty()) where.add(lowered("name") + " LIKE ?", {pattern_containing(hints.name_part)});
  words("name", hints.names);
  words("part", hints.partitions);
  numbers("state", hints.states);
  numbers("qos_id", hints.qos_ids);
  numbers("gid", hints.gids);
  numbers("resv_id", hints.resv_ids);
  numbers("array_task_id", hints.array_tasks);
}

/// Calls `ask(search)` for each statement that it takes to find the filter's jobs. A job may be found several times.
template <class Ask>
void ask_for_jobs(const Session& session, const JobFilter& filter, Ask&& ask) {
  const Place::Kind kind = session.kind();
  // Several questions in place of one with OR, and no order asked for: so the database takes an index for each.
  Search search{.table = "jobs"};
  const auto find = [&](const std::string& condition, Row its_values) {
    Where where;
    where.in("cluster", filter.clusters);
    where.add(condition, std::move(its_values));
    where.in_if_room("uid", filter.uids);
    where.in_if_room("assoc_id", filter.assoc_ids);
    where.in_if_room("account", filter.accounts);
    if (filter.period_end) where.add("time_submit <= ?", {filter.period_end.v});
    add_hints(where, kind, filter.hints);
    search.conditions.push_back(where.text());
    std::ranges::copy(where.values(), std::back_inserter(search.values));
  };
  if (filter.job_ids.empty() && filter.sluids.empty()) {
    std::vector<Condition> spans;
    if (!filter.unfinished_only) spans = ended_since(filter.period_start, filter.period_end);
    if (filter.unfinished_only || !filter.hints.ended_only) spans.push_back({kUnfinished, {}});
    // These are ranges of one index, which MariaDB sees by itself; and it takes long to prepare each part of a union.
    if (kind == Place::Kind::mysql) spans = {any_of(std::move(spans))};
    for (Condition& each : spans) find(each.sql, std::move(each.values));
    // This spares MariaDB the weighing of the other indexes.
    const bool of_one_user = !filter.clusters.empty() && filter.uids.size() == 1 && filter.assoc_ids.empty();
    if (of_one_user) search.table = by_index(session, "jobs", "jobs_of_users_time");
    ask(std::move(search));
    return;
  }
  const std::int64_t from = std::max<std::int64_t>(filter.period_start.v, 1);
  const std::string when = filter.unfinished_only ? " AND time_end = 0" : " AND (time_end = 0 OR time_end >= ?)";
  const auto find_by = [&](std::initializer_list<const char*> keys, Row ids) {
    const std::string in = " IN (" + placeholders(ids.size()) + ")" + when;
    if (!filter.unfinished_only) ids.push_back(from);
    for (const char* key : keys) find(key + in, ids);
    ask(std::exchange(search, {.table = "jobs"}));
  };
  // An array's number comes once for each task that is named, and each part would read the whole array.
  std::vector<std::uint32_t> job_ids = filter.job_ids;
  std::ranges::sort(job_ids);
  job_ids.erase(std::ranges::unique(job_ids).begin(), job_ids.end());
  in_parts(std::span(job_ids), [&](Row ids) { find_by({"job_id", "array_job_id", "het_job_id"}, ids); });
  in_parts(std::span(filter.sluids), [&](Row ids) { find_by({"sluid"}, ids); });
}

/// Adds what a statement finds, unless there are more than `most` already; so that this shows, one more is asked for.
template <class R>
void select_up_to(std::size_t most, std::vector<R>& found, Session& session, Search search) {
  if (found.size() > most) return;
  if (most != kAll) search.conditions.back() += " LIMIT " + std::to_string(most + 1);
  select_into(found, session, search);
}

/// Jobs and steps are large, so their places are sorted, and then each is moved once.
template <class R, class Key>
std::vector<R> in_order_of(std::vector<R> records, Key key) {
  if (std::ranges::is_sorted(records, {}, key)) return records;
  std::vector<std::size_t> from(records.size());
  std::iota(from.begin(), from.end(), 0);
  std::ranges::sort(from, {}, [&](std::size_t at) { return key(records[at]); });
  for (std::size_t begin = 0; begin < from.size(); ++begin) {
    if (from[begin] == begin) continue;
    R lifted = std::move(records[begin]);
    std::size_t gap = begin;
    for (; from[gap] != begin; gap = std::exchange(from[gap], gap)) records[gap] = std::move(records[from[gap]]);
    records[gap] = std::move(lifted);
    from[gap] = gap;
  }
  return records;
}

/// Each once.
std::vector<acct::Job> in_order(std::vector<acct::Job> jobs) {
  jobs = in_order_of(std::move(jobs),
                     [](const acct::Job& job) { return std::tie(job.cluster, job.job_id, job.submit, job.db_index); });
  jobs.erase(std::ranges::unique(jobs, {}, &acct::Job::db_index).begin(), jobs.end());
  return jobs;
}

/// Nothing, if more than `most` rows are found.
std::optional<std::vector<acct::Job>> jobs_up_to(std::size_t most, Session& session, const JobFilter& filter) {
  constexpr std::size_t kUsualMax = 512;  // room that stays unused costs nothing, and a job is slow to move
  std::vector<acct::Job> found;
  if (filter.job_ids.empty() && filter.sluids.empty()) found.reserve(kUsualMax);
  ask_for_jobs(session, filter, [&](Search search) { select_up_to(most, found, session, std::move(search)); });
  if (found.size() > most) return std::nullopt;
  return in_order(std::move(found));
}

struct JobKey {
  std::uint32_t job_id;
  std::uint64_t db_index;
  auto operator<=>(const JobKey&) const = default;
};

/// By cluster; each once, in order.
std::map<std::string, std::vector<JobKey>> job_keys(Session& session, const JobFilter& filter) {
  std::map<std::string, std::vector<JobKey>> found;
  ask_for_jobs(session, filter, [&](const Search& search) {
    session.for_each(
        search.text("cluster, job_id, db_index"), search.values, [&](const Row& row) {
          found[std::get<std::string>(row[0])].push_back(
              {static_cast<std::uint32_t>(whole(row[1])), static_cast<std::uint64_t>(whole(row[2]))});
        });
  });
  for (auto& [cluster, keys] : found) {
    std::ranges::sort(keys);
    keys.erase(std::ranges::unique(keys).begin(), keys.end());
  }
  return found;
}

}  // namespace

std::vector<acct::Job> Reader::jobs(const JobFilter& filter) { return *jobs_up_to(kAll, session_, filter); }

void Reader::jobs_in_parts(const JobFilter& filter, std::size_t part,
                           const std::function<bool(std::vector<acct::Job>)>& take) {
  if (auto few = jobs_up_to(part, session_, filter)) {
    take(std::move(*few));
    return;
  }
  const std::string table = by_index(session_, "jobs", "PRIMARY");
  for (const auto& [cluster, keys] : job_keys(session_, filter))
    for (std::size_t at = 0; at < keys.size();) {
      std::vector<std::uint64_t> db_indices;
      do db_indices.push_back(keys[at++].db_index);
      while (at < keys.size() && (db_indices.size() < part || keys[at].job_id == keys[at - 1].job_id));
      std::ranges::sort(db_indices);  // as they lie on the disk
      std::vector<acct::Job> found;
      found.reserve(db_indices.size());
      in_parts(std::span(db_indices), [&](const Row& ids) {
        select_into(found, session_, {table, {"db_index IN (" + placeholders(ids.size()) + ")"}, ids});
      });
      if (!take(in_order(std::move(found)))) return;
    }
}

std::optional<acct::Job> Reader::job(std::uint64_t db_index) {
  return first(select<acct::Job>(session_, "jobs", "db_index = ?", {static_cast<std::int64_t>(db_index)}));
}

std::vector<acct::Job> Reader::jobs_of(const std::string& cluster, std::span<const std::uint32_t> job_ids) {
  std::vector<acct::Job> found;
  const std::string table = by_index(session_, "jobs", "jobs_by_id");
  in_parts(job_ids, [&](const Row& ids) {
    Row values{cluster};
    std::ranges::copy(ids, std::back_inserter(values));
    select_into(found, session_, {table, {"cluster = ? AND job_id IN (" + placeholders(ids.size()) + ")"}, values});
  });
  return found;
}

std::vector<acct::Step> Reader::steps_of(std::span<const std::uint64_t> db_indices, std::size_t most) {
  std::vector<acct::Step> found;
  found.reserve(db_indices.size());
  const std::string table = by_index(session_, "steps", "PRIMARY");
  in_parts(db_indices, [&](const Row& ids) {
    select_up_to(most, found, session_, {table, {"db_index IN (" + placeholders(ids.size()) + ")"}, ids});
  });
  // Not by the database, which reads each row twice for that. Of those that begin at once the batch and extern steps
  // come first, which Slurm gives negative numbers.
  return in_order_of(std::move(found), [](const acct::Step& step) {
    return std::tuple(step.db_index, step.start, static_cast<std::int32_t>(step.step_id), step.het_comp);
  });
}

std::optional<acct::Job> Reader::job(const std::string& cluster, std::uint32_t job_id, TimeS submit) {
  return first(select<acct::Job>(session_, "jobs",
                                 "cluster = ? AND job_id = ? AND time_submit = ? ORDER BY db_index DESC",
                                 {cluster, std::int64_t{job_id}, submit.v}));
}

std::vector<acct::Step> Reader::steps(std::uint64_t db_index) { return steps_of({&db_index, 1}); }

std::vector<acct::Step> Reader::steps_from(std::uint64_t db_index, std::uint32_t step_id) {
  return select<acct::Step>(session_, "steps", "db_index = ? AND step_id >= ?",
                            {static_cast<std::int64_t>(db_index), std::int64_t{step_id}});
}

std::optional<acct::Step> Reader::step(std::uint64_t db_index, std::uint32_t step_id, std::uint32_t het_comp) {
  return first(
      select<acct::Step>(session_, "steps", "db_index = ? AND step_id = ? AND het_comp = ?",
                         {static_cast<std::int64_t>(db_index), std::int64_t{step_id}, std::int64_t{het_comp}}));
}

std::vector<acct::Suspension> Reader::suspensions(std::uint64_t db_index) {
  return select<acct::Suspension>(session_, "suspensions", "db_index = ? ORDER BY time_start",
                                  {static_cast<std::int64_t>(db_index)});
}

std::vector<acct::Event> Reader::events(const EventFilter& filter) {
  Where where;
  where.in("cluster", filter.clusters);
  where.in_if_room("node", filter.nodes);
  where.period("time_start", "time_end", filter.period_start, filter.period_end);
  if (filter.open_only) where.add("time_end = 0");
  return select<acct::Event>(session_, "events", where.text() + " ORDER BY cluster, node, time_start", where.values());
}

std::vector<acct::Reservation> Reader::reservations(const std::vector<std::string>& clusters,
                                                    const std::vector<std::uint32_t>& ids) {
  Where where;
  where.add("deleted = 0");
  where.in("cluster", clusters);
  where.in("id", ids);
  return select<acct::Reservation>(session_, "reservations", where.text() + " ORDER BY cluster, time_start, id",
                                   where.values());
}

std::vector<acct::Transaction> Reader::transactions(TimeS from, TimeS to) {
  Where where;
  where.add("time >= ?", {from.v});
  if (to) where.add("time <= ?", {to.v});
  return select<acct::Transaction>(session_, "transactions", where.text() + " ORDER BY time, id", where.values());
}

std::optional<std::string> Reader::text(int kind, const std::string& hash) {
  auto rows = session_.query("SELECT text FROM texts WHERE kind = ? AND hash = ?", {std::int64_t{kind}, hash});
  if (rows.empty()) return std::nullopt;
  return std::get<std::string>(rows[0][0]);
}

bool Reader::has_jobs(const std::string& cluster, std::span<const std::uint32_t> assoc_ids) {
  for (std::size_t at = 0; at < assoc_ids.size(); at += kValuesMax) {
    Where where;
    where.add("cluster = ?", {cluster});
    const auto part = assoc_ids.subspan(at, std::min(kValuesMax, assoc_ids.size() - at));
    where.in("assoc_id", std::vector<std::uint32_t>(part.begin(), part.end()));
    if (!session_.query("SELECT job_id FROM jobs WHERE " + where.text() + " LIMIT 1", where.values()).empty())
      return true;
  }
  return false;
}

bool Reader::has_jobs_of_qos(std::uint32_t qos_id) {
  return !session_.query("SELECT job_id FROM jobs WHERE qos_id = ? LIMIT 1", {std::int64_t{qos_id}}).empty();
}

std::vector<acct::Job> Reader::running_jobs(const std::string& cluster, std::span<const std::uint32_t> assoc_ids) {
  if (assoc_ids.empty()) return {};
  JobFilter filter;
  filter.clusters = {cluster};
  filter.unfinished_only = true;
  filter.assoc_ids.assign(assoc_ids.begin(), assoc_ids.end());  // ignored if they are too many
  std::vector<acct::Job> running = jobs(filter);
  const std::set<std::uint32_t> ids(assoc_ids.begin(), assoc_ids.end());
  std::erase_if(running,
                [&](const acct::Job& job) { return !ids.contains(job.assoc_id) || job.state > acct::job_suspended; });
  return running;
}

std::int64_t Reader::mark(const std::string& name) {
  return session_.number("SELECT value FROM meta WHERE name = ?", {name});
}

std::map<std::string, std::int64_t> Reader::marks(const std::string& prefix) {
  std::map<std::string, std::int64_t> found;
  session_.for_each("SELECT name, value FROM meta WHERE name LIKE ?", {prefix + "%"}, [&](const Row& row) {
    const std::string& name = std::get<std::string>(row[0]);
    if (name.starts_with(prefix)) found[name] = whole(row[1]);  // for LIKE, '_' is any character
  });
  return found;
}

}  // namespace flurm::store
