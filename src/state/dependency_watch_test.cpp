// state/dependency_watch_test.cpp — testing only the dependencies that may have changed gives what testing all gives.
#include <gtest/gtest.h>

#include <random>

#include "fmt/format.h"
#include "state/world.hpp"

namespace flurm::state::test {
namespace {

/// A step of a history. It depends on the state and the dice alone, so two worlds that are alike take the same.
void something_happens(World& w, std::mt19937 dice) {
  const auto below = [&](std::size_t limit) { return static_cast<std::uint32_t>(dice() % limit); };
  const auto any = [&] { return JobId{w.state.next_job_id - std::min(w.state.next_job_id - 1, 1 + below(12))}; };
  const auto dependencies = [&] {
    constexpr const char* kTypes[] = {"after", "afterany", "afterok", "afternotok", "aftercorr"};
    const char* between = below(4) == 0 ? "?" : ",";
    std::string text;
    for (std::uint32_t left = 1 + below(3); left > 0; --left) {
      const std::uint32_t type = below(7), job = any().v;
      if (type < std::size(kTypes))
        text += fmt::format("{}:{}{}", kTypes[type], job, below(5) == 0 ? "_1" : "");
      else
        text += type == 5 ? "singleton" : fmt::format("after:{}+1", job);
      if (left > 1) text += between;
    }
    return model::parse_dependencies(text).value_or(std::vector<model::Dependency>{});
  };
  const JobId id = any();
  const model::Job* job = w.state.job(id);
  const std::uint32_t what = below(20);
  if (what < 5 || !job) {
    SubmitJob submit = w.job();
    submit.request.name = below(2) == 0 ? "one" : "other";
    submit.request.requeue = 1;
    if (below(3) == 0) submit.request.bitflags = model::job_bit::kill_invalid_dependency;
    if (below(3) != 0) submit.dependencies = dependencies();
    if (below(4) == 0) submit.array.emplace().pending = *model::TaskSet::parse("0-2", 10);
    w.run(std::move(submit));
  } else if (what < 14 && job->state.pending()) {
    const bool many = job->array && job->array->task == kNoVal32;
    w.start(id, 0, std::uint64_t{1} << below(32), many ? job->array->pending.first() : kNoVal32, 1);
  } else if (what < 11) {
    w.end(id, below(2) << 8);
    w.clean(id);
  } else if (what < 14) {
    w.clean(id);
  } else if (what == 14) {
    w.cancel({{.job = id, .tasks = {}}});
  } else if (what == 15) {
    w.run(RequeueJobs{.targets = {{.job = id, .tasks = {}}}});
  } else if (what == 16) {
    w.state.settings.kill_invalid_dependency = below(2) == 0;
  } else {
    w.now = w.now + below(150);
    w.run(Tick{});
  }
}

TEST(DependencyWatch, changes_no_result) {
  std::uint64_t fulfilled = 0;
  for (std::uint32_t seed = 1; seed <= 150; ++seed) {
    World watched(1, 32), plain(1, 32);
    for (std::uint32_t step = 0; step < 150; ++step) {
      const std::mt19937 dice(seed * 1000 + step);
      const std::size_t before = plain.state.dependent.size();
      plain.state.dependency_watch.forget();
      something_happens(plain, dice);
      something_happens(watched, dice);
      ASSERT_EQ(state_hash(watched.state), state_hash(plain.state)) << "seed " << seed << ", step " << step;
      fulfilled += before - std::min(before, plain.state.dependent.size());
    }
  }
  EXPECT_GT(fulfilled, 500U) << "otherwise it has tested little";
}

TEST(DependencyWatch, the_end_of_a_job_costs_nothing_for_those_that_wait_for_others) {
  World w;
  const JobId first = w.submit();
  JobId last = first;
  for (int i = 0; i < 1000; ++i) last = w.submit_after(fmt::format("afterok:{}", last.v));
  for (int i = 0; i < 1000; ++i) w.submit_after("singleton");
  w.run(Tick{});
  SubmitJob submit = w.job();
  submit.request.name = "apart";
  const JobId apart = w.run(std::move(submit)).job;
  const std::uint64_t before = w.state.dependency_watch.tested();
  w.start(apart);
  w.finish(apart);
  w.run(Tick{});
  EXPECT_EQ(w.state.dependency_watch.tested(), before);

  w.start(first);
  w.finish(first);
  EXPECT_TRUE(w.at(JobId{first.v + 1}).dependencies.empty());
  EXPECT_EQ(w.state.dependent.size(), 1999U);
}

}  // namespace
}  // namespace flurm::state::test
