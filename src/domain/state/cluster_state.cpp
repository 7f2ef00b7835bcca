// state/cluster_state.cpp — look-ups, the stored form, and the hash that members compare.
#include "state/cluster_state.hpp"

#include <algorithm>
#include <unordered_set>

#include "acct/fields.hpp"
#include "budget/ledger.hpp"
#include "codec/archive.hpp"
#include "codec/dump.hpp"
#include "state/accounting/accounting.hpp"
#include "state/accounting/idle_history.hpp"
#include "state/accounting/recent_use.hpp"
#include "state/format.hpp"
#include "state/jobs/job_indexes.hpp"
#include "state/jobs/job_purge.hpp"
#include "state/jobs/job_table.hpp"
#include "state/nodes/removed_nodes.hpp"
#include "state/accounting/report_table.hpp"
#include "state/steps/step_ports.hpp"

namespace flurm::state {
namespace {

using model::Job;

constexpr std::string_view kMagic = "FLURM state\n";

/// A table as a list of its values; the key is found in, or follows from, the value.
template <class T>
struct Table {
  PersistentMap<T>& map;
  std::uint64_t (*key)(const T&, std::uint64_t position);
  void code(codec::Archive& ar) {
    std::uint32_t n = static_cast<std::uint32_t>(map.size());
    ar.begin_list(codec::ListForm::u32, n);
    if (ar.fills()) {
      for (std::uint32_t i = 0; i < n && ar.ok(); ++i) {
        auto value = std::make_shared<T>();
        ar.item(*value);
        const std::uint64_t at = key(*value, i);
        map.set(at, std::move(value));
      }
    } else {
      map.for_each([&](std::uint64_t, const auto& value) {
        ar.item(const_cast<T&>(*value));  // an archive that does not fill only reads
        return true;
      });
    }
    ar.end_list();
  }
};

/// Usage by the id of what it is of.
struct UsageTable {
  PersistentMap<acct::Usage>& map;
  void code(codec::Archive& ar) {
    std::vector<std::uint32_t> ids;
    map.for_each([&](std::uint64_t id, const auto&) {
      ids.push_back(static_cast<std::uint32_t>(id));
      return true;
    });
    if (ar.kind() == codec::Kind::dump) {
      std::map<std::uint32_t, acct::Usage> pairs;
      for (const std::uint32_t id : ids) pairs.emplace(id, *map.find(id));
      return ar.item(pairs);
    }
    ar.item(ids);
    for (std::uint32_t id : ids) {
      acct::Usage usage;
      if (!ar.fills()) usage = *map.find(id);
      ar.item(usage);
      if (ar.fills()) map.set(id, std::make_shared<const acct::Usage>(std::move(usage)));
    }
  }
};

void rebuild_indexes(ClusterState& state) {
  auto names = std::make_shared<std::map<std::string, model::NodeId, std::less<>>>();
  state.nodes.for_each([&](std::uint64_t id, const auto& node) {
    if (!node->removed) names->emplace(node->config.name, static_cast<model::NodeId>(id));
    return true;
  });
  state.node_ids = std::move(names);
  state.jobs.for_each([&](std::uint64_t, const auto& job) {
    index_job(state, job);
    if (job->state.pending()) state.pending_tasks += job->pending_count();
    if (job->array && job->array->task != kNoVal32)
      state.array_tasks.set(std::uint64_t{job->array->array_job.v} << 32 | job->array->task,
                            std::make_shared<const JobId>(job->id));
    count_in_array(state, nullptr, job.get());
    state.tasks_without_record += job->pending_count() - 1;
    return true;
  });
  state.task_results.for_each([&](std::uint64_t, const auto& entry) {
    if (entry->failed) ++state.failed_tasks_kept;
    return true;
  });
  state.steps.for_each([&](std::uint64_t, const auto& step) {
    hold_step_ports(state, *step);
    return true;
  });
  state.effects.for_each([&](std::uint64_t, const auto& effect) {
    state.job_effects.set(effect_key(*effect), effect);
    return true;
  });
  state.reports.for_each([&](std::uint64_t, const auto& report) {
    state.step_reports += report->about_step() ? 1 : 0;
    return true;
  });
}

/// A shared value that may be null.
template <class T>
void code_shared(codec::Archive& ar, const char* name, std::shared_ptr<const T>& shared, std::uint16_t first_format) {
  std::optional<T> value = shared && !ar.fills() ? std::optional(*shared) : std::nullopt;
  ar(name, codec::present_bool(value), codec::since(first_format));
  if (ar.fills() && value) shared = std::make_shared<const T>(std::move(*value));
}

/// Shared values as a list.
template <class T>
struct SharedList {
  std::vector<std::shared_ptr<const T>>& list;
  void code(codec::Archive& ar) {
    std::vector<T> values;
    for (const auto& each : list) values.push_back(*each);
    ar.item(values);
    if (!ar.fills()) return;
    list.clear();
    for (T& value : values) list.push_back(std::make_shared<const T>(std::move(value)));
  }
};

}  // namespace

void session_fields(codec::Archive& ar, Sessions& sessions);  // session.cpp

namespace {

template <class T>
void optional_shared(codec::Archive& ar, const char* name, std::shared_ptr<const T>& value) {
  std::optional<T> copy;
  if (!ar.fills() && value) copy = *value;
  ar(name, codec::present_bool(copy));
  if (ar.fills()) value = copy ? std::make_shared<const T>(std::move(*copy)) : nullptr;
}

}  // namespace

void fields(codec::Archive& ar, Finished& f) {
  ar("job", f.job);
  ar("end_time", f.end_time);
}

void fields(codec::Archive& ar, Drain& d) {
  ar("on", d.on);
  ar("since", d.since);
  ar("reason", d.reason);
}

void fields(codec::Archive& ar, Totals& t) {
  std::vector<std::uint64_t> ended(t.ended.begin(), t.ended.end());
  ar("submitted", t.submitted);
  ar("started", t.started);
  ar("ended", ended);
  ar("times", SharedList<PartitionTimes>{t.times});
  constexpr codec::Span kRecoveries = codec::since(first_format(Rule::counts_recoveries));
  ar("runs", t.runs, kRecoveries);
  ar("node_events", t.node_events, kRecoveries);
  ar("retries", t.retries, kRecoveries);
  ar("last_backup", t.last_backup, kRecoveries);
  ended.resize(t.ended.size());
  if (ar.fills()) std::ranges::copy(ended, t.ended.begin());
}

void fields(codec::Archive& ar, Report& r) {
  static const auto kNoPayload = std::make_shared<const model::JobPayload>();
  ar("number", r.number);
  ar("sequence", r.sequence);
  ar("kind", r.kind);
  ar("time", r.time);
  std::optional<Job> job;
  if (!ar.fills() && r.job) {
    job = *r.job;
    job->payload = kNoPayload;  // what is wanted of it stands in `payload`
  }
  ar("job", codec::present_bool(job));
  if (ar.fills()) r.job = job ? std::make_shared<const Job>(std::move(*job)) : nullptr;
  optional_shared(ar, "step", r.step);
  optional_shared(ar, "node", r.node);
  optional_shared(ar, "reservation", r.reservation);
  optional_shared(ar, "payload", r.payload);
  ar("start_before", r.start_before);
  if (r.kind == Report::Kind::unsent) {
    ar("message", codec::bytes(r.message));
    ar("version", r.version);
  }
}

void fields(codec::Archive& ar, ClusterState& s) {
  if (ar.fills()) s.format = ar.version();  // it stands in front of the whole
  ar("sequence", s.sequence);
  ar("now", s.now);
  ar("settings", s.settings);
  ar("next_job_id", s.next_job_id);
  ar("lowest_priority", s.lowest_priority);
  ar("next_effect_id", s.next_effect_id);
  std::uint64_t first_finished = s.next_finished - s.finished.size();  // the queue has no holes
  ar("first_finished", first_finished);
  if (ar.fills()) s.next_finished = first_finished;
  ar("next_node_id", s.next_node_id);
  ar("jobs", JobTable{s.jobs});
  ar("nodes", Table<model::Node>{s.nodes, [](const model::Node& node, std::uint64_t) { return std::uint64_t{node.id}; }});
  ar("partitions", SharedList<model::Partition>{s.partitions});
  ar("effects", Table<Effect>{s.effects, [](const Effect& effect, std::uint64_t) { return effect.id; }});
  PersistentMap<Finished> queue;
  if (!ar.fills()) queue = s.finished;
  ar("finished", Table<Finished>{queue, [](const Finished&, std::uint64_t position) { return position; }});
  if (ar.fills())
    queue.for_each([&](std::uint64_t, const auto& finished) {
      s.finished.set(s.next_finished++, finished);
      return true;
    });
  session_fields(ar, s.sessions);
  ar("jobs_changed", s.jobs_changed);
  ar("nodes_changed", s.nodes_changed);
  ar("partitions_changed", s.partitions_changed);
  ar("config_changed", s.config_changed);
  ar("drain", s.drain);
  ar("reservations", SharedList<model::Reservation>{s.reservations});
  ar("last_reservation_id", s.last_reservation_id);
  ar("reservations_changed", s.reservations_changed);
  ar("steps", Table<model::Step>{s.steps, [](const model::Step& step, std::uint64_t) { return step_key(step.job, step.slot); }});
  ar("triggers", SharedList<model::Trigger>{s.triggers});
  ar("last_trigger_id", s.last_trigger_id);
  ar("events", s.events);
  acct::Books books;
  if (!ar.fills()) books = *s.books;
  ar("books", books);
  if (ar.fills()) s.books = std::make_shared<const acct::Books>(std::move(books));
  ar("books_version", s.books_version);
  ar("assoc_usage", UsageTable{s.assoc_usage});
  ar("qos_usage", UsageTable{s.qos_usage});
  ar("usage_counted", s.usage_counted);
  ar("usage_reset", s.usage_reset);
  ar("reports", ReportTable{s.reports});
  ar("next_report", s.next_report);
  ar("reports_dropped", s.reports_dropped);
  ar("crontabs",
     Table<model::Crontab>{s.crontabs, [](const model::Crontab& one, std::uint64_t) { return std::uint64_t{one.user_id}; }});
  ar("next_turn", s.next_turn);
  ar("slice_began", s.slice_began);
  ar("last_step_port", s.last_step_port);
  ar("last_sluid", s.last_sluid, codec::since(11));
  ar("totals", s.totals, codec::since(12));
  ar("migration", s.migration, codec::since(12));
  ar("buffer_pools", s.buffer_pools, codec::since(12));
  ar("federation", s.federation, codec::since(15));
  ar("backup_time", s.restored.backup_time, codec::since(15));
  ar("reconciling", s.restored.reconciling, codec::since(15));
  ar("own_assoc_usage", UsageTable{s.own_assoc_usage}, codec::since(15));
  ar("own_qos_usage", UsageTable{s.own_qos_usage}, codec::since(15));
  ar("license_deficits", s.license_deficits, codec::since(15));
  const auto user_of = [](const model::RunHistory& one, std::uint64_t) { return std::uint64_t{one.user_id}; };
  ar("run_history", Table<model::RunHistory>{s.run_history, user_of}, codec::since(15));
  const auto signed_in = [](const UserSignIns& one, std::uint64_t) { return std::uint64_t{one.user_id}; };
  ar("sign_ins", Table<UserSignIns>{s.sign_ins, signed_in}, codec::since(15));
  ar("audit_trail", s.audit_trail, codec::since(17));
  ar("time_reset", s.time_reset, codec::since(17));
  const auto own_key = [](const TaskResults& one, std::uint64_t) { return one.key; };
  ar("task_results", Table<TaskResults>{s.task_results, own_key}, codec::since(17));
  ar("next_node_purge", s.next_node_purge, codec::since(17));
  ar("attempts", s.attempts, codec::since(20));
  const auto failing = [](const model::UserFailures& one, std::uint64_t) { return std::uint64_t{one.user_id}; };
  ar("user_failures", Table<model::UserFailures>{s.user_failures, failing}, codec::since(21));
  ar("node_checks_since", s.node_checks_since, codec::since(21));
  ar("goodput", s.goodput, codec::since(21));
  ar("lineage", s.lineage, codec::since(model::kSafeDefaults));
  ar("database", s.database, codec::since(model::kSafeDefaults));
  ar("orphaned_usage", s.orphaned_usage, codec::since(model::kSafeDefaults));
  ar("barred_users", s.barred_users, codec::since(model::kSafeDefaults));
  ar("configuration", s.configuration, codec::since(model::kSafeDefaults));
  code_shared(ar, "idle_history", s.idle_history, model::kSafeDefaults);
  const auto recent_user = [](const RecentUse& one, std::uint64_t) { return std::uint64_t{one.user_id}; };
  ar("recent_use", Table<RecentUse>{s.recent_use, recent_user}, codec::since(model::kSafeDefaults));
  code_shared(ar, "budgets", s.budgets, model::kSafeDefaults);
}

FLURM_DEFINE_SPECIAL_MEMBERS(ClusterState);

std::string ClusterState::licenses() const {
  std::string all = settings.licenses;
  for (const std::string& more :
       {books->remote_licenses(settings.cluster_name), model::layer_licenses(settings.resources)})
    all += (all.empty() || more.empty() ? "" : ",") + more;
  return all;
}

const model::Node* ClusterState::node(std::string_view name) const {
  if (!node_ids) return nullptr;
  const auto found = node_ids->find(name);
  return found == node_ids->end() ? nullptr : node(found->second);
}

const model::Partition* ClusterState::partition(std::string_view name) const {
  for (const auto& partition : partitions)
    if (partition->name == name) return partition.get();
  return nullptr;
}

const model::Reservation* ClusterState::reservation(std::string_view name) const {
  for (const auto& reservation : reservations)
    if (reservation->name == name) return reservation.get();
  return nullptr;
}

const model::Partition* ClusterState::default_partition() const {
  for (const auto& partition : partitions)
    if (partition->flags & model::partition_flag::is_default) return partition.get();
  return nullptr;
}

const Job* ClusterState::array_task(JobId array_job, std::uint32_t task) const {
  if (const JobId* own = array_tasks.find(std::uint64_t{array_job.v} << 32 | task)) return job(*own);
  const Job* whole = job(array_job);
  if (whole && whole->array && whole->array->task == kNoVal32 && whole->array->pending.contains(task)) return whole;
  return nullptr;
}

std::vector<const Job*> ClusterState::with_array(JobId id) const {
  std::vector<const Job*> out;
  const Job* first = job(id);
  if (first) out.push_back(first);
  const std::uint64_t begin = std::uint64_t{id.v} << 32;
  array_tasks.for_each_from(begin, [&](std::uint64_t key, const auto& task) {
    if (key >> 32 != id.v) return false;
    if (*task != id)
      if (const Job* one = job(*task)) out.push_back(one);
    return true;
  });
  return out;
}

const Job* ClusterState::first_of_array(JobId id) const {
  const Job* first = job(id);
  if (first) return first;
  array_tasks.for_each_from(std::uint64_t{id.v} << 32, [&](std::uint64_t key, const auto& task) {
    if (key >> 32 == id.v) first = job(*task);
    return false;
  });
  return first;
}

std::vector<const Job*> ClusterState::tasks_among(JobId id, const model::TaskSet& tasks) const {
  std::vector<const Job*> out;
  const Job* own = job(id);
  if (own && own->array && own->array->task != kNoVal32 && tasks.contains(own->array->task)) out.push_back(own);
  const std::uint64_t begin = std::uint64_t{id.v} << 32;
  for (const model::TaskSet::Range& range : tasks.ranges())
    array_tasks.for_each_from(begin | range.first, [&](std::uint64_t key, const auto& task) {
      if (key > (begin | range.last)) return false;
      if (*task != id && range.contains(static_cast<std::uint32_t>(key)))
        if (const Job* one = job(*task)) out.push_back(one);
      return true;
    });
  return out;
}

bool is_timed(const Job& job) {
  if (!job.state.pending()) return may_outlive_awaited_jobs(job);
  return job.request->deadline || (job.eligible_time && !job.accrue_time) ||
         std::ranges::any_of(job.dependencies, [](const model::Dependency& each) { return each.after_minutes != 0; });
}

model::StepUses step_uses(const ClusterState& state, JobId job) {
  if (const model::StepUses* kept = state.step_sums.find(job.v)) return *kept;
  model::StepUses uses;
  state.for_steps_of(job, [&](const auto& step) { uses.add(*step); });
  return uses;
}

std::string save(const ClusterState& state) {
  // A buffer that grows holds its bytes twice for a moment, and long scripts can be most of a controller's memory.
  constexpr std::size_t kLongScript = 4096;
  std::unordered_set<const char*> scripts;
  std::size_t bytes = 0;
  state.jobs.for_each([&](std::uint64_t, const auto& job) {
    if (!job->payload) return true;
    const std::string& script = job->payload->script.str();
    if (script.size() >= kLongScript && scripts.insert(script.data()).second) bytes += script.size();
    return true;
  });
  std::string out(kMagic);
  out.reserve(2 * bytes);  // pages that are not written take no memory
  codec::pack_to(out, state.format, state.format);
  codec::pack_to(out, state, state.format);
  return out;
}

std::string describe(const ClusterState& state) { return codec::dump(state, state.format, codec::Style::json); }

Result<ClusterState> load(std::string_view bytes) {
  if (!bytes.starts_with(kMagic)) return fail(Errc::corrupt, "not a FLURM state snapshot");
  auto state = unpack_with_format<ClusterState>(bytes.substr(kMagic.size()), "state snapshot");
  if (!state) return state;
  rebuild_indexes(*state);
  recount_submitted(*state);
  return state;
}

std::uint64_t state_hash(const ClusterState& state) {
  std::uint64_t hash = 0xcbf29ce484222325;  // FNV-1a
  for (unsigned char c : save(state)) hash = (hash ^ c) * 0x100000001b3;
  return hash;
}

}  // namespace flurm::state
