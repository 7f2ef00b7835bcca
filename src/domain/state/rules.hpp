// state/rules.hpp — the one table of what apply() does differently from one state format to the next.
//
// A stored log can be replayed only by the rules that wrote it, so the rows of a release never change. Code asks
// ClusterState::follows() for a rule; tools/format_rules.py rejects any other comparison of formats. Add a rule only
// for what cannot be decided before the log (docs/develop/adding-a-command.md).
#pragma once
#include <cstdint>
#include <utility>

namespace flurm::state {

/// The value of a rule is the first format that follows it. Release 0.1.0, with format 9, follows none.
enum class Rule : std::uint16_t {  // NOLINT(performance-enum-size): the type of a format
  // Release 0.2.0
  /// A SPANK plugin can say whether its failure is the fault of the node or of the job.
  blames_spank_faults = 11,
  /// --requeue=expedite has an effect.
  expedites_requeues = 11,
  /// GRES that is not consumed can be given to jobs.
  gives_unconsumable_gres = 11,
  /// An EXTERNAL node does not wait for a registration.
  has_external_nodes = 11,
  /// Each run of a job has a SLUID.
  has_sluids = 11,
  /// --batch chooses the node of the script.
  chooses_batch_host = 12,
  /// Jobs are counted, and each remembers what it used.
  counts_jobs = 12,
  /// PriorityFlags=INCR_ONLY has an effect.
  keeps_priorities = 12,
  /// JobCompType has an effect.
  logs_completions = 12,
  /// Mails report time limits, and dependencies that can never be fulfilled.
  mails_warnings = 12,
  /// A cluster can come from Slurm, and go back.
  migrates = 12,
  /// Nodes are switched off and on.
  saves_power = 12,
  /// A job that got SIGSTOP is STOPPED until SIGCONT.
  shows_stopped = 12,
  /// Other jobs can have the cores of one that a person suspended.
  suspended_leave_cores = 12,
  /// A user's hold leaves an operator's as it is.
  keeps_operators_holds = 13,
  /// Lists of licenses may have gaps, and those behind a semicolon count for usage and limits.
  reads_licenses_as_slurm = 13,
  /// Time limits wait for a job's launch, and for the reports of nodes after an outage.
  waits_for_nodes = 13,
  /// The components of a heterogeneous job are purged together.
  purges_components_together = 14,

  // Release 0.3.0
  /// Only operators release a job with the reason JobHoldMaxRequeue.
  guards_max_requeue_holds = 15,
  /// Limits follow Slurm 26.05: overrides, relative QOS, heterogeneous jobs, licenses and reserved GRES.
  has_current_limits = 15,
  /// KILL_FAIL_JOB and KILL_NO_SIG_FAIL have an effect.
  honors_kill_flags = 15,
  /// --no-requeue overrides RequeueExit.
  honors_no_requeue = 15,
  /// No component of a heterogeneous job waits for one that has ended.
  keeps_components_together = 15,
  /// After a command that rolls back, its reply is stored in its own session.
  keeps_replies_apart = 15,
  /// A running job cannot leave a reservation that its partition or QOS requires.
  keeps_required_reservations = 15,
  /// Each user's recent run times are kept.
  keeps_run_times = 15,
  /// A job that became ready while it was suspended is launched when it resumes.
  launches_resumed_jobs = 15,
  /// slurmd -F takes the place of a FUTURE node.
  maps_future_nodes = 15,
  /// An operator's release also resets a priority that was set directly.
  release_resets_priority = 15,
  /// Accounting gets the pending reason of array tasks that end before they start.
  reports_task_reasons = 15,
  /// A controller beside slurmctld adds up both sides' usage and avoids Slurm's reservations.
  shares_with_slurm = 15,
  /// An exclusive job can start on a node whose jobs are suspended for it.
  suspends_exclusive_jobs = 15,
  /// There are triggers for burst buffers.
  triggers_on_buffers = 15,
  /// There are triggers for draining and resumed nodes.
  triggers_on_draining = 15,
  /// An update of a job's nodes recomputes JobRequest::any_of_nodes and the use of its minimum.
  updates_node_choice = 15,

  // Release 0.4.0
  /// Sign-ins keep their user's name.
  has_sign_in_names = 16,
  /// A trigger keeps its owner's name.
  names_trigger_owners = 16,
  /// Users release only their own holds, update no expedited job, and give nodes only to their own jobs.
  restricts_user_updates = 16,
  /// An account that is moved takes its usage along, and a QOS's raw usage can be set.
  adjusts_usage = 17,
  /// A crontab does not cancel a job that has taken over the ID of one of its lines.
  checks_cron_owners = 17,
  /// Dependencies and reservations are checked as at submission, and a release ends REQUEUE_HOLD.
  checks_updates_as_submissions = 17,
  /// A job is not eligible while an array's throttle or a later reservation keeps it pending.
  defers_eligibility = 17,
  /// A floating reservation with a fixed end is deleted after that.
  ends_floating_reservations = 17,
  /// The end of an occurrence of a recurring reservation ends its jobs.
  ends_occurrences = 17,
  /// A job that is held, or waits for a dependency or begin time, misses its deadline as early as any other.
  expires_held_jobs = 17,
  /// A node that returns to service by registering forgets its ResumeAfter.
  forgets_resume_after = 17,
  /// A job leaves a faulty node without a penalty, and a drained node keeps its reason.
  handles_faulty_nodes = 17,
  /// Changes are recorded in the audit trail.
  has_audit_trail = 17,
  /// The jobs that a cancelled array's dependencies name stay as long as its record.
  keeps_awaited_jobs = 17,
  /// Without enforcement, a job keeps the ID of its deleted QOS.
  keeps_deleted_qos = 17,
  /// A reboot keeps a drain that it did not set. DRAIN and FAIL replace each other.
  keeps_drains = 17,
  /// The results of an array's tasks outlast their records.
  keeps_task_results = 17,
  /// --mail-type=END without FAIL also covers a job that fails.
  mails_every_end = 17,
  /// A job that exits in its grace time has been preempted.
  preempts_in_grace_time = 17,
  /// Removed nodes are purged, and new nodes get their IDs.
  purges_nodes = 17,
  /// Powered-down cloud nodes are reported to accounting again when the node list changes.
  reports_cloud_nodes_again = 17,
  /// A job that ends as NODE_FAIL gets an exit code.
  sets_node_fail_status = 17,
  /// An expedited job that is held instead shows as REQUEUE_HOLD.
  shows_requeue_hold = 17,
  /// A change to a reservation that has begun starts a new accounting record.
  splits_reservation_records = 17,
  /// A job that backfill has shortened to fit before a reservation may start.
  starts_shortened_jobs = 17,
  /// The state knows which of ResvProlog and ResvEpilog have run.
  tracks_reservation_scripts = 17,
  /// The check for overlaps includes the first occurrence of a WEEKDAY or WEEKEND reservation on any day.
  checks_first_occurrence = 18,
  /// An unexpected reboot also sets an idle node DOWN.
  checks_idle_reboots = 18,
  /// `after` waits while the other job is CONFIGURING, and SPECIAL_EXIT satisfies `afternotok`.
  depends_on_state_flags = 18,
  /// All jobs forget a deleted reservation, and keep their eligible times and accounting records.
  detaches_all_jobs = 18,
  /// A held or dependent job is not eligible at its begin time. Clearing no dependencies keeps the eligible time.
  eligible_after_dependencies = 18,
  /// scontrol power up force has an effect.
  forces_power_up = 18,
  /// A requeued job that ends before its next run names no failed node.
  forgets_failed_node = 18,
  /// A suspended job that is requeued ends its run at the suspension, and is held if a person suspended it.
  holds_requeued_suspended = 18,
  /// A reboot times out after the node's own ResumeTimeout, and then keeps its drain and its next state.
  keeps_next_state = 18,
  /// The audit trail shows a computed priority as "multifactor".
  names_computed_priority = 18,
  /// ResvOverRun counts from the end of the occurrence in which a job started, even if later ones have ended too.
  overruns_own_occurrence = 18,
  /// A priority that an operator sets clears the nice value.
  priority_clears_nice = 18,
  /// A change in the members of a reservation's groups starts a new accounting record.
  records_group_members = 18,
  /// Repeating an update keeps the reason's time, and UNDRAIN makes a DOWN node register.
  refines_node_updates = 18,
  /// Powered-down and FUTURE nodes have events, and a change between DRAIN and FAIL starts a new one.
  reports_planned_down = 18,
  /// --no-kill does not apply to a job that is still CONFIGURING.
  requeues_configuring_jobs = 18,
  /// Requeueing an array includes its ended tasks.
  requeues_ended_tasks = 18,
  /// Gang scheduling uses a node as soon as a completing job has left it.
  resumes_on_cleaned_nodes = 18,
  /// A node that does not boot in time adds that to an administrator's reason.
  appends_resume_timeout = 19,
  /// The accrual limits of QOS and association are combined.
  combines_accrue_limits = 19,
  /// MaxBatchRequeue counts the requeues that a node requests after a failed prolog.
  counts_failed_prologs = 19,
  /// A job that has borrowed the nodes of a reservation is cancelled for it, if its own mode would not end it.
  ends_all_borrowers = 19,
  /// Partitions follow their NodeSets when the features of nodes are updated.
  follows_node_features = 19,
  /// A dynamic node that becomes FUTURE again forgets its cloud instance.
  forgets_instance = 19,
  /// The components of a heterogeneous job with --dependency=singleton do not wait for each other.
  has_het_singletons = 19,
  /// A job with --qos=a,b can start in any of them.
  has_qos_lists = 19,
  /// --network=unique-channel-per-segment has an effect.
  has_segment_channels = 19,
  /// A node keeps the reason that was given with a request to power it down.
  keeps_power_down_reason = 19,
  /// The memory of a running job can be reduced.
  reduces_memory = 19,
  /// An invalid registration replaces the reason of an earlier one, and a valid one ends only a drain that they caused.
  renews_invalid_reason = 19,
  /// A cloud node returns to its configured place in the topologies when it is powered down.
  restores_cloud_places = 19,
  /// A CPU count that followed from --cpus-per-gpu follows an update of that option, or of the GPUs.
  updates_cpus_of_gres = 19,
  /// Jobs have attempts, retries and stall timeouts.
  recovers_jobs = 20,
  /// There are quarantines, node checks, idle GPUs and goodput.
  judges_nodes = 21,

  // Release 0.5.0
  /// The cluster has an identity, which nodes and the other daemons compare.
  has_identity = 22,
  /// The state remembers its accounting database.
  remembers_database = 22,
  /// The usage of an association that accounting no longer lists is kept.
  keeps_orphaned_usage = 22,
  /// Jobs and steps keep the end times that their nodes report late, and stay for MinJobAge after that.
  keeps_real_end_times = 22,
  /// A full queue of accounting records drops no steps that it has.
  keeps_step_records = 22,
  /// A removed node does not count as down in accounting.
  ends_events_of_removed_nodes = 22,
  /// A restore charges usage from accounting, and holds a job that may have finished.
  refines_restores = 22,
  /// The state knows which nodes may have an epilog.
  waits_for_epilogs = 22,
  /// A node whose cores or devices are renumbered takes no jobs until those that it has are gone.
  drains_renumbered_nodes = 22,
  /// A failing node is avoided for growing pauses.
  avoids_with_pauses = 22,
  /// The note on a node check that could not finish names unsafe paths as a cause.
  explains_unsafe_checks = 22,
  /// A retry avoids the nodes that have failed the job without adding them to ExcNodeList.
  avoids_without_excluding = 22,
  /// A job that is retried while a person has suspended it is held.
  holds_retried_suspended = 22,
  /// A job remembers that it was signaled, so that its failure is no evidence against its nodes.
  notes_signals = 22,
  /// A run that is retried counts for its user's recent run times.
  records_retried_run_times = 22,
  /// A dependency on a purged job uses its last attempt, and one on an unknown job is rejected.
  knows_purged_results = 22,
  /// A leap of the clock does not count towards time limits.
  follows_clock_leaps = 22,
  /// A web session ends after HttpIdleTime.
  ends_idle_sessions = 22,
  /// AllowGroups is checked at each start.
  bars_users_at_start = 22,
  /// Audit records of a user's own jobs cannot evict those of others.
  limits_own_audit_records = 22,
  /// The audit trail has the changes that were made in the accounting daemon.
  audits_accounts = 22,
  /// The audit trail stores U+FFFD for bytes that are not UTF-8, and not Latin-1 characters.
  replaces_invalid_bytes = 22,
  /// What does not depend on the order of commands is checked before an update enters the log, and not again.
  checks_updates_before_log = 22,
  /// The configuration files are in the state, and nodes' hashes of slurm.conf.
  has_config_versions = 22,
  /// A node that is removed from the configuration keeps its jobs, and leaves when they have ended.
  drains_removed_nodes = 22,
  /// In a full record of attempts, the user who has the most makes room.
  shares_attempts = 22,
  /// A run that its node cannot launch has that outcome also without a requeue, and a failed epilog is added to the
  /// reason of a failed prolog.
  attributes_script_failures = 22,
  /// An attempt has the job that preempted it, and the time for which it was suspended.
  details_attempts = 22,
  /// Runs, retries and the events of nodes' health are counted, and the time of the last backup is kept.
  counts_recoveries = 22,
  /// A job's age starts again after a hold, a dependency or a new begin time, and under new accrual limits.
  restarts_age = 22,
  /// A new end time renews --signal, and a new time limit does not count a suspension that is in progress.
  follows_new_end_times = 22,
  /// A dependency that has failed waits again if its job is requeued.
  revives_dependencies = 22,
  /// A partition can be deleted while pending jobs list it after another one.
  deletes_listed_partitions = 22,
  /// An srun can wait for its step while the job is suspended, and is woken at the resume.
  wakes_steps_at_resume = 22,
  /// A requeued job has its partitions in the order in which it listed them.
  keeps_partition_order = 22,
  /// A mail keeps the job as it was at the event, and an array's summary has the last run of each task.
  mails_from_records = 22,
  /// Accounting has the reason InactiveLimit for a run that has stalled.
  names_stalls = 22,
  /// A job that waits for other jobs' cores cannot be resumed by a request.
  refuses_resume_out_of_turn = 22,
  /// The reason that was given with a power-down stays until the node is up again.
  keeps_reason_while_off = 22,
  /// An update that changes a job's reason drops the description of the old one.
  clears_old_descriptions = 22,
  /// Jobs have --continue, --retry-exit and --retry-delay, and their own requeue after a stall uses a retry.
  continues_jobs = 22,
  /// The error of a run is its node's failure if that node is found dead before it has cleaned up.
  finds_late_node_failures = 22,
  /// A purged task that has not succeeded is kept with its array's results.
  keeps_failed_tasks = 22,
  /// After a node failure, a job that is retried keeps its other nodes for a while.
  keeps_sound_nodes = 22,
  /// Borrowers are promoted, and a pending job preempts with each QOS of its list.
  lends_quotas = 22,
  /// Attempts record their GPUs, and each GPU has its own evidence.
  judges_gpus = 22,
  /// The output, accounting and mail name the cause of an end or a retry.
  names_causes = 22,
  /// Accounting learns of a resumption also if the same command suspends the job again.
  reports_each_resumption = 22,
  /// An array counts as one job for MaxJobCount, and the records of its tasks have their own bounds.
  counts_arrays_once = 22,
};

constexpr std::uint16_t first_format(Rule rule) { return std::to_underlying(rule); }
constexpr bool follows(std::uint16_t format, Rule rule) { return format >= first_format(rule); }

}  // namespace flurm::state
