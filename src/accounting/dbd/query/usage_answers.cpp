// dbd/query/usage_answers.cpp — rolled-up usage as clients ask for it.
#include <algorithm>
#include <map>
#include <ranges>
#include <set>
#include <tuple>
#include <utility>

#include "dbd/common/periods.hpp"
#include "dbd/common/select.hpp"
#include "dbd/common/translate.hpp"
#include "dbd/query/answers.hpp"

namespace flurm::dbd {

namespace {

wire::TresRec tell_tres(const acct::Books& books, std::uint32_t id, std::uint64_t count = 0) {
  wire::TresRec rec;
  rec.id = id;
  rec.count = count;
  if (const acct::Tres* tres = books.tres.find(id)) {
    rec.type = tres->type;
    rec.name = tres->name;
  }
  return rec;
}

/// What was used of each of `wanted` on a cluster, in the order of time; an account's contains that of all below it.
using ById = std::map<std::uint32_t, std::vector<wire::AccountingRec>>;
Result<ById> usage_by_id(const Question& question, const std::string& cluster, store::UsageOf kind,
                         const std::set<std::uint32_t>& wanted, TimeS start, TimeS end, bool own_only) {
  const Window asked = window(start, end, question.now);
  Owners owners;
  if (kind == store::UsageOf::associations && !own_only) {
    owners = owners_of_usage(*question.books, cluster, wanted);
  } else {
    for (const std::uint32_t id : wanted)
      if (id != 0) owners[id] = {id};
  }
  if (owners.empty()) return ById();
  const auto ids = std::views::keys(owners);
  const std::vector<std::uint32_t> counted(ids.begin(), ids.end());
  std::vector<store::IdUsage> rows;
  FLURM_TRY_VOID(question.store.read([&](store::Reader& reader) {
    rows = reader.usage().of_ids(cluster, kind, asked.period, asked.start, asked.end, counted);
  }));
  ById found;
  // Period by period, which keeps the sums few.
  std::map<std::pair<std::uint32_t, std::uint32_t>, std::uint64_t> sums;  // by id and TRES
  for (auto row = rows.begin(); row != rows.end(); ++row) {
    if (const auto known = owners.find(row->id); known != owners.end())
      for (const std::uint32_t number : known->second) sums[{number, row->tres}] += row->alloc;
    if (const auto next = std::next(row); next != rows.end() && next->start == row->start) continue;
    for (const auto& [key, alloc] : std::exchange(sums, {}))
      found[key.first].push_back({alloc, tell_tres(*question.books, key.second), key.first, 0, row->start});
  }
  return found;
}

/// The same told apart by QOS, which is not rolled up: from the jobs of that time. The QOS stands in id_alt.
Result<ById> usage_by_qos(const Question& question, const std::string& cluster, const std::set<std::uint32_t>& wanted,
                          const wire::AssocCond& cond) {
  const Window asked = window(cond.usage_start, cond.usage_end, question.now);
  const std::vector<std::uint32_t> qos = acct::numbers(cond.qos_list);
  using Key = std::tuple<std::uint32_t, std::uint32_t, std::uint32_t>;  // association, QOS, TRES
  std::map<Key, std::uint64_t> sums;
  const Owners owners = owners_of_usage(*question.books, cluster, wanted);
  const auto add = [&](const acct::JobUse& job) {
    const auto known = owners.find(job.assoc_id);
    if (known == owners.end() || (!qos.empty() && std::ranges::find(qos, job.qos_id) == qos.end())) return;
    acct::used_between(job, asked.start, asked.end, [&](std::uint32_t tres, std::uint64_t amount) {
      for (const std::uint32_t number : known->second) sums[{number, job.qos_id, tres}] += amount;
    });
  };
  FLURM_TRY_VOID(question.store.read([&](store::Reader& reader) {
    sums.clear();  // reading may be tried twice
    reader.usage().for_jobs(cluster, asked.start, asked.end, add);
  }));
  ById found;
  for (const auto& [key, amount] : sums) {
    const auto& [assoc, of_qos, tres] = key;
    found[assoc].push_back({amount, tell_tres(*question.books, tres), assoc, of_qos, asked.start});
  }
  return found;
}

/// Gives each record its usage, which `usage` finds for those of a cluster.
template <class Record, class Usage>
std::uint32_t add_usage_by_id(std::vector<Record>& list, const Usage& usage) {
  std::map<std::string, std::set<std::uint32_t>> wanted;
  for (const Record& each : list) wanted[each.cluster].insert(each.id);
  for (const auto& [cluster, ids] : wanted) {
    auto found = usage(cluster, ids);
    if (!found) return static_cast<std::uint32_t>(found.error().code);
    for (Record& each : list)
      if (each.cluster == cluster) each.accounting_list = std::move((*found)[each.id]);
  }
  return 0;
}

/// What is asked about one record is asked as about a list of one.
template <class Usage>
Result<Usage> answer(const Question& question, Usage asked) {
  std::vector one{std::move(asked.rec)};
  if (const std::uint32_t code = add_usage(question, one, asked.start, asked.end)) return fail(static_cast<Errc>(code));
  asked.rec = std::move(one.front());
  return asked;
}

}  // namespace

std::uint32_t add_usage(const Question& question, std::vector<wire::AssocRec>& list, const wire::AssocCond& cond) {
  return add_usage_by_id(list, [&](const std::string& cluster, const std::set<std::uint32_t>& ids) {
    return cond.with_qos_usage ? usage_by_qos(question, cluster, ids, cond)
                               : usage_by_id(question, cluster, store::UsageOf::associations, ids, cond.usage_start,
                                             cond.usage_end, cond.with_own_usage);
  });
}

std::uint32_t add_usage(const Question& question, std::vector<wire::WckeyRec>& list, TimeS start, TimeS end) {
  return add_usage_by_id(list, [&](const std::string& cluster, const std::set<std::uint32_t>& ids) {
    return usage_by_id(question, cluster, store::UsageOf::wckeys, ids, start, end, false);
  });
}

std::uint32_t add_usage(const Question& question, std::vector<wire::ClusterRec>& list, TimeS start, TimeS end) {
  const Window asked = window(start, end, question.now);
  for (wire::ClusterRec& each : list) {
    std::vector<store::ClusterUsage> rows;
    const auto read = question.store.read([&](store::Reader& reader) {
      rows = reader.usage().of_cluster(each.name, asked.period, asked.start, asked.end);
    });
    if (!read) return static_cast<std::uint32_t>(read.error().code);
    auto& told = each.accounting_list.emplace();
    for (const store::ClusterUsage& row : rows)
      told.push_back({row.use.alloc, tell_tres(*question.books, row.tres, row.use.count), row.use.down, row.use.idle,
                      row.use.over, row.use.planned_down, row.start, row.use.planned});
  }
  return 0;
}

std::uint32_t add_usage(const Question& question, std::vector<wire::ReservationRec>& list) {
  std::map<std::string, std::vector<wire::ReservationRec*>> by_cluster;
  for (wire::ReservationRec& each : list) by_cluster[each.cluster].push_back(&each);
  for (const auto& [cluster, reservations] : by_cluster) {
    TimeS from = reservations.front()->time_start, to = reservations.front()->time_end;
    for (const wire::ReservationRec* each : reservations) {
      from = std::min(from, each->time_start);
      to = std::max(to, each->time_end);
    }
    std::vector<std::map<std::uint32_t, std::uint64_t>> used(reservations.size());
    std::map<std::uint32_t, std::vector<std::size_t>> by_id;  // one that was changed or repeats has several records
    for (std::size_t i = 0; i < reservations.size(); ++i) by_id[reservations[i]->id].push_back(i);
    const auto add = [&](const acct::JobUse& job) {
      const auto own = by_id.find(job.resv_id);
      if (job.resv_id == 0 || !job.start || own == by_id.end()) return;
      for (const std::size_t i : own->second) {
        const wire::ReservationRec& each = *reservations[i];
        const TimeS end = job.end ? std::min(job.end, each.time_end) : each.time_end;
        const std::int64_t seconds = end - std::max(job.start, each.time_start);
        if (seconds < 1) continue;
        for (const auto& [tres, count] : job.tres) used[i][tres] += count * static_cast<std::uint64_t>(seconds);
      }
    };
    const auto read = question.store.read([&](store::Reader& reader) {
      for (auto& sums : used) sums.clear();  // reading may be tried twice
      reader.usage().for_jobs(cluster, from, to, add);
    });
    if (!read) return static_cast<std::uint32_t>(read.error().code);
    for (std::size_t i = 0; i < reservations.size(); ++i)
      for (const auto& [tres, seconds] : used[i]) {
        wire::TresRec& told = reservations[i]->tres_list.emplace_back(tell_tres(*question.books, tres));
        told.alloc_secs = seconds;
      }
  }
  return 0;
}

Result<wire::AssocUsage> get_usage(const Question& question, wire::AssocUsage asked) {
  wire::AssocCond cond;
  cond.usage_start = asked.start;
  cond.usage_end = asked.end;
  cond.qos_list = asked.rec.qos_list.value_or(std::vector<std::string>());
  cond.with_qos_usage = !cond.qos_list.empty();
  std::vector one{std::move(asked.rec)};
  if (const std::uint32_t code = add_usage(question, one, cond)) return fail(static_cast<Errc>(code));
  asked.rec = std::move(one.front());
  return asked;
}
Result<wire::ClusterUsage> get_usage(const Question& question, wire::ClusterUsage asked) {
  return answer(question, std::move(asked));
}
Result<wire::WckeyUsage> get_usage(const Question& question, wire::WckeyUsage asked) {
  return answer(question, std::move(asked));
}

}  // namespace flurm::dbd
