// state/jobs/retries_test.cpp — the record of attempts, retries and stalls.
#include "state/jobs/retries.hpp"

#include "gtest/gtest.h"
#include "state/cluster/restore.hpp"
#include "state/rules.hpp"
#include "state/world.hpp"

namespace flurm::state {
namespace {

using model::Outcome;

struct RetryWorld : test::World {
  JobId running(std::uint16_t retries, std::uint8_t causes = model::retry_on::all, std::uint16_t warn_time = 0) {
    SubmitJob submit = job();
    submit.request.retry_count = retries;
    submit.request.retry_on = causes;
    submit.request.stall_timeout_s = 60;
    submit.request.warn_signal = warn_time != 0 ? 10 : 0;
    submit.request.warn_time = warn_time;
    const JobId id = run(std::move(submit)).job;
    launch(id);
    return id;
  }
  void launch(JobId id) {
    start(id);
    run(LaunchAnswered{.job = id, .restart_count = at(id).restart_count});
  }
  template <class Kind>
  std::vector<std::uint64_t> open() const {
    std::vector<std::uint64_t> ids;
    state.effects.for_each([&](std::uint64_t id, const auto& effect) {
      if (effect->template is<Kind>()) ids.push_back(id);
      return true;
    });
    return ids;
  }
  /// As a leader does that has just loaded a snapshot.
  Errc check(RetryChecked result = {}) {
    const std::string stored = save(state);
    state = load(stored).value();
    EXPECT_EQ(save(state), stored);
    result.effect = open<effect::CheckRetry>().at(0);
    return run(decode(encode({.now = now, .command = std::move(result)}, state.format)).value().command).code;
  }
  std::string outcomes(JobId id) const {
    std::string names;
    for (const model::Attempt* each : state.attempts.of_job(id))
      names += (names.empty() ? "" : " ") + std::string(model::outcome_name(each->outcome));
    return names;
  }
};

TEST(Retries, dependencies_wait_for_the_last_attempt) {
  RetryWorld w;
  const JobId id = w.running(1), after = w.submit_after(fmt::format("afterany:{}", id.v));
  w.finish(id, 1 << 8);
  w.clean(id);
  EXPECT_EQ(w.open<effect::CheckRetry>().size(), 1U);
  EXPECT_FALSE(w.at(id).state.ended());
  EXPECT_EQ(w.check({.avoided_nodes = "n2"}), Errc::success);
  EXPECT_EQ(w.shown(id), "PENDING");
  EXPECT_EQ(w.at(id).recovery->avoided_nodes, "n2");
  EXPECT_EQ(w.at(id).request->exc_nodes, "");
  EXPECT_FALSE(w.at(after).dependencies.empty());
  w.launch(id);
  w.finish(id, 2 << 8);
  EXPECT_EQ(w.shown(id), "FAILED");
  EXPECT_TRUE(w.at(after).dependencies.empty());
  EXPECT_EQ(w.state.attempts.of_job(id).back()->decision, "Not retried: --retry=1 is used up.");
}

TEST(Retries, an_upgrade_turns_the_exclusion_into_a_preference) {
  RetryWorld w;
  w.state.format = first_format(Rule::judges_nodes);
  const JobId id = w.running(1);
  w.finish(id, 1 << 8);
  w.check({.avoided_nodes = "n2"});
  EXPECT_EQ(w.at(id).request->exc_nodes, "n2");
  w.use_newest_format();
  EXPECT_EQ(w.at(id).request->exc_nodes, "");
  EXPECT_EQ(w.at(id).recovery->avoided_nodes, "n2");
  UpdateJobs update{.targets = {{.job = id}}, .uid = 1000};
  update.exc_nodes = "";
  w.run(update);
  EXPECT_EQ(w.at(id).recovery->avoided_nodes, "");
}

TEST(Retries, a_rejected_request_ends_the_job_as_it_failed) {
  RetryWorld w;
  const JobId id = w.running(3);
  w.finish(id, kSigOom);
  UpdateJobs update{.targets = {{.job = id}}, .uid = 1000};
  update.partitions = "gone";
  EXPECT_EQ(w.check({.update = update, .options = "--mem=2M"}), Errc::disabled);
  EXPECT_EQ(w.shown(id), "OUT_OF_MEMORY");
  EXPECT_EQ(w.at(id).restart_count, 0U);
  EXPECT_EQ(w.outcomes(id), "oom");
  EXPECT_TRUE(w.state.attempts.of_job(id).back()->decision.starts_with("Not retried: --mem=2M was rejected"));
}

TEST(Retries, scancel_is_final_at_every_stage) {
  for (const int stage : {0, 1, 2}) {
    RetryWorld w;
    const JobId id = w.running(3);
    if (stage > 0) w.end(id, 1 << 8);
    if (stage > 1) w.clean(id);
    w.cancel({{.job = id}});
    w.clean(id);
    if (stage > 1) w.check();
    EXPECT_EQ(w.shown(id), "CANCELLED") << stage;
    EXPECT_EQ(w.outcomes(id), stage == 0 ? "cancelled" : "error");
  }
}

TEST(Retries, a_hold_outlasts_one) {
  RetryWorld w;
  const JobId id = w.running(3);
  UpdateJobs hold{.targets = {{.job = id}}, .by_operator = true};
  hold.priority = 0;
  w.run(hold);
  w.finish(id, 1 << 8);
  w.check();
  EXPECT_EQ(w.at(id).priority, 0U);
  EXPECT_EQ(w.at(id).reason, model::JobReason::held_admin);
}

TEST(Retries, a_restore_holds_one_that_may_have_run) {
  RetryWorld w;
  const JobId id = w.running(3);
  w.finish(id, 1 << 8);
  EXPECT_EQ(prepare_restore(w.state, {.format = kFormat}), 1U);
  w.check();
  EXPECT_EQ(w.shown(id), "PENDING");
  EXPECT_EQ(w.at(id).priority, 0U);
}

TEST(Retries, a_step_can_report_its_lack_of_memory_after_the_script) {
  for (const std::uint32_t status : {kSigOom, 1U << 8}) {
    RetryWorld w;
    const JobId id = w.running(1, model::retry_on::oom);
    CreateStep step{.job = id};
    step.placement.shares = {{.node = 0}};
    ASSERT_EQ(w.run(step).code, Errc::success);
    w.end(id, 1 << 8);
    w.run(EndStep{.job = id, .wait_status = status});
    w.clean(id);
    if (status == kSigOom) w.check();
    EXPECT_EQ(w.shown(id), status == kSigOom ? "PENDING" : "FAILED");
    EXPECT_EQ(w.outcomes(id), status == kSigOom ? "oom" : "error");
  }
}

TEST(Stalls, the_signal_comes_first_and_an_exit_after_it_is_no_success) {
  RetryWorld w;
  const JobId id = w.running(0, 0, 30);
  w.run(JobStalled{.job = id, .evidence = "quiet"});
  w.now = w.now + 29;
  w.run(JobStalled{.job = id});
  EXPECT_EQ(w.open<effect::SignalJob>().size(), 1U);
  EXPECT_EQ(w.shown(id), "RUNNING");
  w.finish(id, 0);
  EXPECT_EQ(w.shown(id), "FAILED");
  EXPECT_EQ(w.outcomes(id), "stall");
  EXPECT_EQ(w.state.attempts.of_job(id).back()->evidence, "quiet");
}

TEST(Stalls, samples_from_before_a_suspension_are_void) {
  RetryWorld w;
  const JobId id = w.running(0);
  for (const bool resume : {false, true}) w.run(SuspendJobs{.targets = {{.job = id}}, .resume = resume});
  EXPECT_EQ(w.run(JobStalled{.job = id}).code, Errc::already_done);
  EXPECT_EQ(w.shown(id), "RUNNING");
}

struct LongJob : RetryWorld {
  /// It runs on n1 and n2 for ten minutes, with a signal one minute before the end.
  explicit LongJob(std::uint16_t continuations) {
    SubmitJob submit = job();
    submit.request.continue_count = continuations;
    submit.request.warn_signal = 10;
    submit.request.warn_time = 60;
    id = run(std::move(submit)).job;
    begin();
  }
  void begin() {
    now = now + 1;
    run(Schedule{.starts = {{.job = id,
                             .partition = at(id).partition,
                             .shares = {{.node = 0, .cpus = 1, .cores = {1}}, {.node = 1, .cpus = 1, .cores = {1}}}}}});
    run(LaunchAnswered{.job = id, .restart_count = at(id).restart_count});
  }
  void pass(std::int64_t seconds) {
    now = now + seconds;
    run(Tick{});
  }
  void exit(std::uint32_t code) {
    end(id, code << 8);
    for (const model::NodeId node : {0U, 1U}) run(NodeCleaned{.job = id, .node = node});
  }
  JobId id;
};

TEST(Continuations, a_job_that_exits_before_the_signal_has_finished) {
  for (const std::uint32_t code : {0U, 1U}) {
    LongJob w(2);
    w.pass(539);
    w.exit(code);
    EXPECT_EQ(w.shown(w.id), code == 0 ? "COMPLETED" : "FAILED");
  }
}

TEST(Continuations, a_late_report_of_an_exit_before_the_signal_is_a_finish) {
  LongJob w(2);
  w.pass(540);
  w.run(EndBatch{.job = w.id, .ended_at = w.now - 5});
  EXPECT_EQ(w.at(w.id).state.base, model::JobBase::complete);
}

TEST(Continuations, are_bounded_and_the_last_run_is_no_success) {
  LongJob w(1);
  w.pass(540);
  w.exit(0);
  w.check({.continues = true});
  EXPECT_EQ(w.shown(w.id), "PENDING");
  w.begin();
  w.pass(540);
  w.exit(0);
  EXPECT_EQ(w.shown(w.id), "TIMEOUT");
  EXPECT_EQ(w.at(w.id).exit_code, 1U << 8);
  EXPECT_EQ(w.state.attempts.of_job(w.id).back()->decision, "Not continued: --continue=1 is used up.");
}

TEST(Continuations, a_longer_limit_after_the_signal_does_not_make_the_exit_a_finish) {
  LongJob w(1);
  w.pass(540);
  UpdateJobs longer{.targets = {{.job = w.id}}, .by_operator = true};
  longer.time_limit = 20;
  ASSERT_EQ(w.run(longer).code, Errc::success);
  w.exit(0);
  EXPECT_TRUE(is_undecided(w.at(w.id)));
}

TEST(Continuations, only_the_owner_can_say_after_the_signal_that_the_job_has_finished) {
  for (const bool is_owner : {false, true})
    for (const bool is_after_signal : {false, true}) {
      LongJob w(5);
      UpdateJobs update{.targets = {{.job = w.id}}, .uid = is_owner ? w.at(w.id).request->user_id : 0};
      update.requeue = 0;
      w.pass(is_after_signal ? 540 : 1);
      ASSERT_EQ(w.run(update).code, Errc::success);
      w.pass(is_after_signal ? 1 : 540);
      w.exit(0);
      EXPECT_EQ(w.shown(w.id), is_owner && is_after_signal ? "COMPLETED" : "TIMEOUT");
    }
}

TEST(Continuations, a_signal_by_hand_counts) {
  LongJob w(1);
  w.run(CancelJobs{.targets = {{.job = w.id}}, .signal = 10});
  w.exit(0);
  EXPECT_EQ(w.check({.continues = true}), Errc::success);
}

TEST(Continuations, a_signal_that_is_due_at_the_start_comes_after_half_of_the_run) {
  LongJob w(1);
  UpdateJobs shorter{.targets = {{.job = w.id}}, .by_operator = true};
  shorter.time_limit = 1;
  ASSERT_EQ(w.run(shorter).code, Errc::success);
  w.pass(29);
  EXPECT_TRUE(w.open<effect::SignalJob>().empty());
  w.pass(1);
  EXPECT_EQ(w.open<effect::SignalJob>().size(), 1U);
}

TEST(Continuations, an_update_gives_up_the_kept_nodes) {
  LongJob w(1);
  w.run(NodesSeen{.down = {1}});
  w.run(NodeCleaned{.job = w.id, .node = 0});
  w.check({.continues = true, .keep_nodes_s = 100});
  ASSERT_EQ(w.state.keeping.size(), 1U);
  UpdateJobs later{.targets = {{.job = w.id}}, .by_operator = true};
  later.begin_time = w.now + 3600;
  ASSERT_EQ(w.run(later).code, Errc::success);
  EXPECT_TRUE(w.state.keeping.empty());
}

TEST(Continuations, an_error_is_the_failure_of_a_node_that_never_cleans_up) {
  LongJob w(1);
  w.end(w.id, 1 << 8);
  w.run(NodeCleaned{.job = w.id, .node = 0});
  w.run(NodesSeen{.down = {1}});
  EXPECT_EQ(w.state.keeping.size(), 1U) << "no other job gets the node before the decision";
  EXPECT_EQ(w.check({.continues = true, .keep_nodes_s = 100}), Errc::success);
  EXPECT_EQ(w.outcomes(w.id), "node");
  ASSERT_EQ(w.state.keeping.size(), 1U);
  ASSERT_EQ(w.at(w.id).recovery->kept.shares.size(), 1U);
  EXPECT_EQ(w.at(w.id).recovery->kept.shares[0].node, 0U);
  w.pass(99);
  EXPECT_EQ(load(save(w.state)).value().keeping.size(), 1U);
  w.pass(1);
  EXPECT_TRUE(w.state.keeping.empty());
}

TEST(Attempts, outlive_their_job) {
  RetryWorld w;
  const JobId id = w.running(0);
  w.run(RequeueJobs{.targets = {{.job = id}}});
  w.clean(id);
  w.launch(id);
  w.finish(id);
  w.now = w.now + 1000;
  w.run(Tick{});
  EXPECT_EQ(w.shown(id), "gone");
  EXPECT_EQ(w.outcomes(id), "requeued success");
  EXPECT_EQ(w.state.attempts.on_node("n1").size(), 2U);
  EXPECT_TRUE(w.state.attempts.on_node("n2").empty());
}

TEST(Attempts, are_bounded_and_a_flood_of_jobs_displaces_no_fault) {
  Attempts attempts;
  attempts.add({.job = JobId{1}, .nodes = "n[1-3]", .outcome = Outcome::node});
  for (std::uint32_t id = 2; id < 2 * Attempts::kOrdinaryMax; ++id)
    attempts.add({.job = JobId{id}, .outcome = Outcome::success});
  EXPECT_EQ(attempts.size(), Attempts::kOrdinaryMax + 1);
  EXPECT_EQ(attempts.on_node("n2").size(), 1U);
  EXPECT_TRUE(attempts.of_job(JobId{2}).empty());
}

TEST(Attempts, of_one_user_do_not_displace_those_of_another) {
  Attempts flooded;
  flooded.add({.job = JobId{1}, .user_id = 1, .outcome = Outcome::node});
  for (std::uint32_t run = 0; run <= Attempts::kOthersMax; ++run)
    flooded.add({.job = JobId{2}, .restart_count = run, .user_id = 2, .outcome = Outcome::node});
  EXPECT_EQ(flooded.of_job(JobId{1}).size(), 1U) << "another user's flood evicts nothing";
  EXPECT_EQ(flooded.size(), Attempts::kOthersMax);
}

TEST(Attempts, of_an_earlier_job_with_the_same_id_are_replaced) {
  Attempts attempts;
  for (const std::uint32_t run : {0U, 1U, 2U, 0U}) attempts.add({.job = JobId{7}, .restart_count = run});
  EXPECT_EQ(attempts.size(), 1U);
}

}  // namespace
}  // namespace flurm::state
