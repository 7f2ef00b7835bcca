// dbd/ingest/records.cpp — job and step records, as they come.
#include "dbd/ingest/records.hpp"

#include <sys/wait.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "acct/cause_comment.hpp"
#include "base/sharing_words.hpp"
#include "base/slurm_releases.hpp"
#include "dbd/common/closed_hours.hpp"
#include "dbd/common/periods.hpp"
#include "dbd/common/translate.hpp"
#include "fmt/format.h"
#include "store/text.hpp"

namespace flurm::dbd {

namespace {

enum TextKind : int { script = 1, environment = 2 };

/// A job that ends or has a step before its start was heard of.
acct::Job placeholder(const Reporter& reporter, std::uint32_t job_id, std::uint32_t assoc_id, TimeS submit) {
  acct::Job job;
  job.cluster = reporter.cluster;
  job.job_id = job_id;
  job.assoc_id = assoc_id;
  job.submit = submit;
  job.name = "allocation";
  job.array_task_id = kNoVal32;
  return job;
}

/// The record that a report is about: by its number if the controller knows it, else by id and submit time.
std::optional<acct::Job> find_job(Reporter& reporter, std::uint64_t db_index, std::uint32_t job_id, TimeS submit) {
  if (db_index != 0 && db_index != kNoVal64) {
    auto job = reporter.writer.job(db_index);
    if (job && job->cluster == reporter.cluster && job->job_id == job_id) return job;
  }
  return reporter.writer.job(reporter.cluster, job_id, submit);
}

acct::Job job_for(Reporter& reporter, std::uint64_t db_index, std::uint32_t job_id, std::uint32_t assoc_id,
                  TimeS submit) {
  if (auto job = find_job(reporter, db_index, job_id, submit)) return *job;
  acct::Job job = placeholder(reporter, job_id, assoc_id, submit);
  reporter.writer.add(job);
  return job;
}

template <class T, class U>
void keep_new(T& own, U now) {
  own = now;
}
void keep_new(std::string& own, const std::string& now) {
  if (!now.empty()) own = now;
}

bool reports_as(const Reporter& reporter, std::uint16_t version) {
  const acct::Cluster* cluster = reporter.books.clusters.find(reporter.cluster);
  return cluster != nullptr && cluster->rpc_version >= version;
}

void record_sharing(const Reporter& reporter, const wire::DbdJobStart& m, acct::Job& job) {
  if (!reports_as(reporter, wire::v26_05)) return;
  job.exclusive = exclusive_word(m.exclusive);
  job.oversubscribe = oversubscribe_word(m.oversubscribe);
}

/// Distinguishes a SLUID, which contains its time, from one of our own record numbers.
bool is_sluid_of(std::uint64_t number, TimeS created) {
  constexpr std::int64_t kToleranceS = 3600;
  const auto milliseconds = static_cast<std::int64_t>(number << 12 >> 22);
  return std::abs(milliseconds / 1000 - created.v) <= kToleranceS;
}

/// The first report after a resize has the new SLUID as its index.
void record_new_sluid(const wire::DbdJobStart& m, const std::optional<acct::Job>& old, acct::Job& job) {
  if (old ? old->original_sluid == 0 : m.sluid == 0 || m.db_index == m.sluid || !is_sluid_of(m.db_index, job.submit))
    return;
  job.original_sluid = m.sluid;
  job.sluid = old ? old->sluid : m.db_index;
}

/// Only other times make past hours stale: the rest of a repeated record describes the present, such as the number of
/// an array's pending tasks.
void touch_changed_times(Reporter& reporter, const std::optional<acct::Job>& old, const acct::Job& job) {
  if (old && old->start == job.start && old->eligible == job.eligible) return;
  if (old) reporter.touch(old->start);
  const bool waited_in_array = !old && job.array_job_id != 0 && job.array_job_id != job.job_id;
  if (job.start || !waited_in_array) reporter.touch(job.start ? job.start : job.eligible);
}

/// When one pending task of an array remains, slurmctld 24.11 reports it before it has copied the job's details. The
/// submit time is then the present, so only the SLUID identifies the record. Returns that record.
std::optional<acct::Job> last_task_without_details(Reporter& reporter, const wire::DbdJobStart& m) {
  if (m.array_job_id == 0 || !m.work_dir.empty() || m.start_time || m.db_index == 0) return std::nullopt;
  store::JobFilter filter;
  filter.clusters = {reporter.cluster};
  filter.job_ids = {m.job_id};
  filter.unfinished_only = true;
  for (acct::Job& each : reporter.writer.jobs(filter))
    if (each.job_id == m.job_id && each.sluid == m.db_index) return std::move(each);
  return std::nullopt;
}

}  // namespace

void Reporter::touch(TimeS when) {
  // An hour is done a moment after its end at the earliest; who comes shortly before that is in doubt.
  constexpr std::int64_t kDoubtS = 60;
  if (when && when < begin_of(acct::Period::hour, now + kDoubtS)) writer.stale_from(cluster, when);
}

Charged charged(const acct::Books& books, const std::string& cluster, const wire::DbdJobStart& message) {
  Charged found{"", as_utf8(message.wckey, store::kNameChars)};  // as its column will have it
  if (const acct::Assoc* assoc = books.find_assoc(cluster, message.assoc_id)) found.user = assoc->user;
  if (!found.wckey.empty()) return found;
  found.wckey = "*";
  for (const acct::Wckey* wckey : books.wckeys.of_user(found.user))
    if (wckey->is_default && !wckey->deleted && wckey->cluster == cluster) found.wckey += wckey->name;
  return found;
}

wire::DbdIdRc record_job_start(Reporter& reporter, const wire::DbdJobStart& m) {
  wire::DbdIdRc answer;
  answer.job_id = m.job_id;
  if (auto task = last_task_without_details(reporter, m)) {
    task->array_task_id = m.array_task_id;
    task->array_task_str.clear();
    task->array_task_pending = 0;
    task->modified = reporter.now;
    reporter.writer.put(*task);
    answer.db_index = task->db_index;
    return answer;
  }
  const bool resized = m.job_state & acct::job_resizing_flag;
  const bool known = m.db_index != 0 && m.db_index != kNoVal64;  // the controller has heard our number
  // A job that changed its size goes on in a record of its own, as if it had been submitted at that moment.
  const TimeS submit = resized ? m.eligible_time : m.submit_time;
  std::optional<acct::Job> old = resized && known ? std::nullopt : find_job(reporter, m.db_index, m.job_id, submit);
  if (resized && known)
    if (auto before = find_job(reporter, m.db_index, m.job_id, m.submit_time); before && !before->end) {
      before->end = submit;
      before->state = acct::job_resizing_flag;
      reporter.writer.put(*before);
    }
  acct::Job job = old.value_or(placeholder(reporter, m.job_id, m.assoc_id, submit));
  const bool ended = job.end && job.state >= acct::job_complete;
  acct::for_each_job_column([&](auto rules, const char*, const char*, auto member) {
    if constexpr (rules() & acct::job_column_rule::reported) keep_new(member(job), member(m));
  });
  job.array_task_id = m.array_job_id ? m.array_task_id : kNoVal32;
  job.array_task_str = m.array_task_str;
  job.array_task_pending = m.array_task_str.empty() ? 0 : m.array_task_pending;
  if (!m.array_task_str.empty()) job.array_max_tasks = m.array_max_tasks;
  job.flags = m.db_flags | kStartReceived;
  job.eligible = m.eligible_time;
  // What comes late must not open a job again.
  if (!ended) job.state = std::max(job.state, m.job_state & acct::job_base_mask);
  job.name = m.name.empty() ? "allocation" : m.name;
  job.nodes = m.nodes.empty() ? "None assigned" : m.nodes;
  job.het_job_id = m.het_job_id;
  job.het_job_offset = m.het_job_id ? m.het_job_offset : kNoVal32;
  job.restart_count = m.restart_cnt;
  record_sharing(reporter, m, job);
  // slurmctld 24.11 and 25.05 send the SLUID as the index. After an export, slurmdbd must know the job by it.
  if (m.sluid == 0 && known && m.db_index != job.db_index && reports_as(reporter, wire::v24_11) &&
      !reports_as(reporter, wire::v25_11))
    job.sluid = m.db_index;
  record_new_sluid(m, old, job);
  job.start = resized ? submit : m.start_time;
  keep_new(job.tres_alloc, m.tres_alloc_str);
  keep_new(job.tres_req, m.tres_req_str);
  // Since 24.11 slurmctld has a number of its own from the beginning, and a flag for what it has told before.
  const bool first_word = !old || (old->db_index != m.db_index && !(known && m.db_flags & kStartReceived));
  if (first_word || (job.priority == 0 && m.start_time)) job.priority = m.priority;  // 0: it was submitted with a hold
  if (first_word) {
    job.uid = m.uid;
    job.gid = m.gid;
    job.req_cpus = m.req_cpus;
    keep_new(job.env_hash, m.env_hash);
    keep_new(job.script_hash, m.script_hash);
  }
  Charged to = charged(reporter.books, reporter.cluster, m);
  if (reporter.track_wckey) {
    if (const acct::Wckey* wckey = reporter.books.find_wckey(reporter.cluster, to.user, to.wckey))
      job.wckey_id = wckey->number();
    job.wckey = std::move(to.wckey);
  }
  if (!to.user.empty()) job.user = std::move(to.user);
  job.modified = reporter.now;
  touch_changed_times(reporter, old, job);
  if (old)
    reporter.writer.put(job);
  else
    reporter.writer.add(job);
  if (first_word) {
    if (!m.env_hash.empty() && !reporter.writer.text(environment, m.env_hash))
      answer.flags |= wire::DbdIdRc::send_environment;
    if (!m.script_hash.empty() && !reporter.writer.text(script, m.script_hash))
      answer.flags |= wire::DbdIdRc::send_script;
  }
  answer.db_index = job.db_index;
  return answer;
}

/// The highest exit status counts, except that running out of memory replaces any other.
static void raise_derived_exit_code(acct::Job& job, std::uint32_t status) {
  if (status == kNoVal32) return;
  if (status == kSigOom || job.derived_ec == kNoVal32 || status > job.derived_ec) job.derived_ec = status;
}

void record_job_complete(Reporter& reporter, const wire::DbdJobComplete& m) {
  if (!m.end_time && !m.start_time) return;  // it never was
  acct::Job job = job_for(reporter, m.db_index, m.job_id, m.assoc_id, m.submit_time);
  if (job.nodes.empty()) {  // its start was never reported
    job.nodes = m.nodes;
    job.start = m.start_time;
  }
  const TimeS old_end = std::exchange(job.end, m.end_time ? m.end_time : m.start_time);
  if (old_end != job.end) reporter.touch(old_end ? std::min(old_end, job.end) : job.end);
  if (m.job_state & acct::job_resizing_flag)
    job.state = acct::job_resizing_flag;
  else if (m.job_state & acct::job_requeue_flag)
    job.state = acct::job_requeue_flag;
  else if (m.job_state & acct::job_revoked_flag)
    job.state = acct::job_revoked_flag;
  else
    job.state = m.job_state & acct::job_base_mask;
  raise_derived_exit_code(job, m.derived_ec);
  keep_new(job.tres_alloc, m.tres_alloc_str);
  keep_new(job.derived_es, m.comment);
  keep_new(job.admin_comment, m.admin_comment);
  job.system_comment = acct::merged_comment(job.system_comment, m.system_comment);
  keep_new(job.extra, m.extra);
  keep_new(job.failed_node, m.failed_node);
  // 1 was set by Slurm itself and is no signal.
  job.exit_code = m.exit_code == 1 ? 256 : static_cast<std::int32_t>(m.exit_code);
  job.kill_uid = m.req_uid;
  job.modified = reporter.now;
  reporter.writer.put(job);
}

void record_job_suspend(Reporter& reporter, const wire::DbdJobSuspend& m) {
  acct::Job job = job_for(reporter, m.db_index, m.job_id, m.assoc_id, m.submit_time);
  const std::uint32_t state = m.job_state & acct::job_base_mask;
  if (job.state == state) return;  // told before
  // So it was with what followed: a controller that got no answer tells all of it again.
  const bool stops = state == acct::job_suspended;
  bool is_known = false;
  TimeS latest;
  for (const acct::Suspension& each : reporter.writer.suspensions(job.db_index)) {
    is_known = is_known || (stops ? each.start : each.end) == m.suspend_time;
    latest = std::max({latest, each.start, each.end});
  }
  // The latest second can have further changes, and applying its records again adds no time.
  const bool may_be_new = !job.end && m.suspend_time == latest && (stops || job.state == acct::job_suspended);
  if (is_known && !may_be_new) return;
  const std::int64_t at = m.suspend_time.v;
  job.suspended = at - job.suspended;
  job.state = state;
  job.modified = reporter.now;
  reporter.touch(m.suspend_time);
  reporter.writer.put(job);
  if (stops) {
    reporter.writer.put(acct::Suspension{job.db_index, m.suspend_time, {}});
  } else {
    for (acct::Suspension& each : reporter.writer.suspensions(job.db_index)) {
      if (each.end) continue;
      each.end = m.suspend_time;
      reporter.writer.put(each);
    }
  }
  for (acct::Step& step : reporter.writer.steps(job.db_index)) {
    if (step.end) continue;
    step.suspended = at - step.suspended;
    step.state = state;
    reporter.writer.put(step);
  }
}

void record_job_heavy(Reporter& reporter, const wire::DbdJobHeavy& m) {
  if (!m.env_hash.empty() && !m.env.empty()) reporter.writer.add_text(environment, m.env_hash, m.env);
  if (!m.script_hash.empty() && !m.script.empty()) reporter.writer.add_text(script, m.script_hash, m.script);
}

void record_step_start(Reporter& reporter, const wire::DbdStepStart& m) {
  const acct::Job job = job_for(reporter, m.db_index, m.step_id.job_id.v, m.assoc_id, m.job_submit_time);
  acct::Step step =
      reporter.writer.step(job.db_index, m.step_id.step_id, m.step_id.step_het_comp).value_or(acct::Step{});
  const bool ended = static_cast<bool>(step.end);
  step.db_index = job.db_index;
  step.step_id = m.step_id.step_id;
  step.het_comp = m.step_id.step_het_comp;
  step.container = m.container;
  step.name = m.name;
  step.nodes = m.nodes;
  step.node_inx = m.node_inx;
  step.node_count = m.node_cnt;
  step.start = m.start_time;
  step.cpufreq_min = m.req_cpufreq_min;
  step.cpufreq_max = m.req_cpufreq_max;
  step.cpufreq_gov = m.req_cpufreq_gov;
  step.submit_line = m.submit_line;
  step.task_dist = m.task_dist;
  step.tasks = m.total_tasks;
  step.tres_alloc = m.tres_alloc_str;
  step.cwd = m.cwd;
  step.std_in = m.std_in;
  step.std_out = m.std_out;
  step.std_err = m.std_err;
  step.timelimit = m.time_limit;
  const bool queued = m.state == acct::job_pending && reports_as(reporter, wire::v26_05);
  if (!ended) step.state = queued ? acct::job_pending : acct::job_running;
  reporter.writer.put(step);
}

namespace {

/// "id=amount,…" of what a step used; each amount divided by `parts`. What was never measured is left out.
std::string usage_text(const std::vector<std::uint32_t>& ids, const std::vector<std::uint64_t>& amounts,
                       std::uint64_t parts) {
  std::string text;
  for (std::size_t i = 0; i < ids.size() && i < amounts.size(); ++i) {
    if (amounts[i] == kInfinite64) continue;
    text += fmt::format("{}{}={}", text.empty() ? "" : ",", ids[i], amounts[i] / parts);
  }
  return text;
}

std::uint32_t final_state(const wire::DbdStepComplete& m, std::uint32_t& kill_uid) {
  const std::uint32_t state = m.state & acct::job_base_mask;
  if (state >= acct::job_complete) return state;
  if (m.exit_code == kSigOom) return acct::job_oom;
  if (WIFSIGNALED(static_cast<int>(m.exit_code))) return acct::job_cancelled;
  if (m.exit_code != 0) return acct::job_failed;
  kill_uid = kInfinite32;
  return acct::job_complete;
}

/// A step that began before its job was resized is in the record of that time. Slurm 22.05 leaves it unfinished.
std::optional<acct::Step> step_before_resize(Reporter& reporter, const acct::Job& job, const wire::StepId& id) {
  if (!reports_as(reporter, wire::v23_02)) return std::nullopt;
  store::JobFilter filter;
  filter.clusters = {reporter.cluster};
  filter.job_ids = {job.job_id};
  std::vector<acct::Job> records = reporter.writer.jobs(filter);
  std::ranges::sort(records, std::greater(), &acct::Job::submit);
  TimeS since = job.submit;
  for (const acct::Job& each : records) {
    if (each.job_id != job.job_id || each.state != acct::job_resizing_flag || each.end != since) continue;
    if (auto step = reporter.writer.step(each.db_index, id.step_id, id.step_het_comp)) return step;
    since = each.submit;
  }
  return std::nullopt;
}

}  // namespace

void record_step_complete(Reporter& reporter, const wire::DbdStepComplete& m) {
  acct::Job job = job_for(reporter, m.db_index, m.step_id.job_id.v, m.assoc_id, m.job_submit_time);
  auto found = reporter.writer.step(job.db_index, m.step_id.step_id, m.step_id.step_het_comp);
  if (!found) found = step_before_resize(reporter, job, m.step_id);
  if (found) {
    acct::Step& step = *found;
    step.end = m.end_time;
    step.kill_uid = m.req_uid;
    step.state = final_state(m, step.kill_uid);
    step.exit_code = static_cast<std::int32_t>(m.exit_code);
    if (m.jobacct) {
      const wire::JobAcctInfo& used = *m.jobacct;
      step.user_sec = used.user_cpu_sec;
      step.user_usec = used.user_cpu_usec;
      step.sys_sec = used.sys_cpu_sec;
      step.sys_usec = used.sys_cpu_usec;
      step.act_cpufreq = used.act_cpufreq;
      step.consumed_energy = used.consumed_energy;
      const auto text = [&](const std::vector<std::uint64_t>& amounts, std::uint64_t parts = 1) {
        return usage_text(used.tres_ids, amounts, parts);
      };
      if (m.total_tasks > 0) {
        step.in_ave = text(used.tres_usage_in_tot, m.total_tasks);
        step.out_ave = text(used.tres_usage_out_tot, m.total_tasks);
      }
      step.in_max = text(used.tres_usage_in_max);
      step.in_max_node = text(used.tres_usage_in_max_nodeid);
      step.in_max_task = text(used.tres_usage_in_max_taskid);
      step.in_min = text(used.tres_usage_in_min);
      step.in_min_node = text(used.tres_usage_in_min_nodeid);
      step.in_min_task = text(used.tres_usage_in_min_taskid);
      step.in_tot = text(used.tres_usage_in_tot);
      step.out_max = text(used.tres_usage_out_max);
      step.out_max_node = text(used.tres_usage_out_max_nodeid);
      step.out_max_task = text(used.tres_usage_out_max_taskid);
      step.out_min = text(used.tres_usage_out_min);
      step.out_min_node = text(used.tres_usage_out_min_nodeid);
      step.out_min_task = text(used.tres_usage_out_min_taskid);
      step.out_tot = text(used.tres_usage_out_tot);
    }
    reporter.writer.put(step);
  }
  // The steps of a cancelled job end after the job's own end was reported.
  const bool counts = m.exit_code != 0 && m.step_id.step_id != kBatchStep && m.step_id.step_id != kExternStep &&
                      reports_as(reporter, wire::v24_05);
  if (!counts && m.job_tres_alloc_str.empty()) return;
  if (counts) raise_derived_exit_code(job, m.exit_code);
  keep_new(job.tres_alloc, m.job_tres_alloc_str);
  reporter.writer.put(job);
}

Result<void> fix_runaway(Reporter& reporter, const wire::JobList& message) {
  constexpr std::uint32_t kAltered = 1U << 5;  // SLURMDB_JOB_FLAG_ALTERED: this job's state is for all of them
  const auto altered =
      std::ranges::find_if(message.list, [](const auto& each) { return (each.flags & kAltered) != 0; });
  const std::uint32_t state = altered == message.list.end() ? std::uint32_t{acct::job_complete} : altered->state;
  if (state != acct::job_complete && state != acct::job_failed)
    return fail(Errc::einval, "a runaway job can only end as COMPLETED or FAILED");
  for (const wire::JobRec& each : message.list) {
    auto job = reporter.writer.job(each.cluster, each.jobid, each.submit);
    if (!job || job->end) continue;
    // Nobody knows when it ended: the last moment that is certain.
    TimeS last = std::max({job->submit, job->eligible, job->start});
    for (acct::Step& step : reporter.writer.steps(job->db_index)) {
      last = std::max({last, step.start, step.end});
      if (step.end) continue;
      step.end = std::max(step.start, job->start);
      step.state = state;
      reporter.writer.put(step);
    }
    job->end = last;
    job->state = state;
    job->modified = reporter.now;
    take_back_usage(reporter.writer, *job, last);
    reporter.writer.put(*job);
  }
  return {};
}

void modify_job(Reporter& reporter, acct::Job job, const wire::JobRec& wish) {
  if (wish.derived_ec != kNoVal32) job.derived_ec = wish.derived_ec;
  if (wish.derived_es) job.derived_es = *wish.derived_es;
  if (wish.admin_comment) job.admin_comment = *wish.admin_comment;
  if (wish.system_comment) job.system_comment = *wish.system_comment;
  if (wish.extra) job.extra = *wish.extra;
  if (!wish.tres_alloc_str.empty()) {
    acct::TresCounts tres = acct::parse_tres(job.tres_alloc);
    acct::change_tres(tres, acct::parse_tres(wish.tres_alloc_str));
    job.tres_alloc = acct::format_tres(tres);
    reporter.writer.stale_from(job.cluster, job.start ? job.start : job.submit);
  }
  if (!wish.wckey.empty()) {
    job.wckey = wish.wckey;
    if (const acct::Wckey* wckey = reporter.books.find_wckey(job.cluster, job.user, wish.wckey))
      job.wckey_id = wckey->number();
    reporter.writer.stale_from(job.cluster, job.start ? job.start : job.eligible);
  }
  job.modified = reporter.now;
  reporter.writer.put(job);
}

}  // namespace flurm::dbd
