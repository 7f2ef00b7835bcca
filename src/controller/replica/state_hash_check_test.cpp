// replica/state_hash_check_test.cpp — a member that stands alone with its state stops, and only that one.
#include "replica/state_hash_check.hpp"

#include <gtest/gtest.h>

#include <algorithm>

#include "io/timer.hpp"
#include "io/worker.hpp"
#include "state/command.hpp"
#include "transport/bytes.hpp"

namespace flurm::ctld {
namespace {

class ConcordTest : public testing::Test {
 protected:
  struct Member {
    std::unique_ptr<Replica> replica;
    std::unique_ptr<StateHashCheck> state_hash_check;
    int diverged = 0;
  };

  void make(std::size_t count) {
    members.resize(count);
    for (std::size_t id = 0; id < count; ++id) {
      std::vector<std::uint64_t> others;
      for (std::size_t other = 0; other < count; ++other)
        if (other != id) others.push_back(other);
      Member& member = members[id];
      member.replica = std::make_unique<Replica>(loop);
      member.state_hash_check = std::make_unique<StateHashCheck>(
          loop, StateHashCheck::Options{.every = 5, .again_ms = 1, .tries = 10, .few_jobs = 10}, others,
          [this](std::uint64_t whom, std::string body) { return ask(whom, std::move(body)); },
          [&member](const Error&) { ++member.diverged; });
    }
  }
  io::Task<Result<std::string>> ask(std::uint64_t whom, std::string body) {
    ++asked;
    if (whom == silent) co_return fail(Errc::timed_out);
    // The only worker takes its work in order, so all hashes are ready after this, however slow the machine is.
    auto hashing = io::on_worker(loop, [] { return true; });
    co_await hashing;
    co_return members[whom].state_hash_check->answer(body);
  }
  /// Entries 1 to `last` at each member; at `wrong` the fourth one is another.
  void apply(std::uint64_t last, const std::set<std::size_t>& wrong) {
    for (std::size_t id = 0; id < members.size(); ++id)
      for (std::uint64_t index = 1; index <= last; ++index) {
        const std::int64_t second = index == 4 && wrong.contains(id) ? 100 : static_cast<std::int64_t>(index);
        Replica& replica = *members[id].replica;
        replica.apply(index, state::encode({.now = TimeS{second}, .command = state::Tick{}}, replica.format()));
        members[id].state_hash_check->applied(index, replica);
      }
    io::Timer poll(loop, [&] {
      if (!std::ranges::all_of(members, [](const Member& each) { return each.state_hash_check->idle(); })) return;
      poll.stop();
      loop.stop();
    });
    poll.start(1, 1);
    loop.run();
  }
  std::vector<int> diverged() const {
    std::vector<int> out;
    for (const Member& each : members) out.push_back(each.diverged);
    return out;
  }

  io::Loop loop{1};
  std::vector<Member> members;
  std::uint64_t silent = 99;
  int asked = 0;
};

TEST_F(ConcordTest, equal_states_are_no_news) {
  make(3);
  apply(12, {});
  EXPECT_EQ(diverged(), (std::vector<int>{0, 0, 0}));
  EXPECT_GE(asked, 12);
}

TEST_F(ConcordTest, the_one_that_differs_stops_once) {
  make(3);
  apply(12, {1});
  EXPECT_EQ(diverged(), (std::vector<int>{0, 1, 0}));
}

TEST_F(ConcordTest, without_a_majority_against_it_nobody_stops) {
  make(3);
  silent = 2;
  apply(5, {1});
  EXPECT_EQ(diverged(), (std::vector<int>{0, 0, 0}));
}

TEST_F(ConcordTest, two_of_five_stop) {
  make(5);
  apply(5, {0, 3});
  EXPECT_EQ(diverged(), (std::vector<int>{1, 0, 0, 1, 0}));
}

TEST_F(ConcordTest, a_state_with_many_jobs_is_looked_at_less_often) {
  make(2);
  state::Configure configure;
  configure.partitions.emplace_back().name = "all";
  state::SubmitJob submit;
  submit.request.min_cpus = submit.request.min_nodes = 1;
  submit.partitions = "all";
  Replica& replica = *members[0].replica;
  for (std::uint64_t index = 1; index <= 80; ++index) {
    const state::Command command = index == 1 ? state::Command(configure) : state::Command(submit);
    replica.apply(index, state::encode({.now = TimeS{1}, .command = command}, replica.format()));
    members[0].state_hash_check->applied(index, replica);
  }
  ASSERT_EQ(replica.snapshot()->jobs.size(), 79);
  apply(0, {});
  std::vector<std::uint64_t> known;
  for (std::uint64_t index = 20; index <= 80; ++index) {
    std::string body;
    cluster::put(body, index);
    if (members[0].state_hash_check->answer(body)) known.push_back(index);
  }
  EXPECT_EQ(known, (std::vector<std::uint64_t>{20, 30, 40, 60, 80}));
}

TEST_F(ConcordTest, a_state_that_was_not_looked_at_is_not_known) {
  make(3);
  apply(5, {});
  EXPECT_FALSE(members[0].state_hash_check->answer("short"));
  EXPECT_FALSE(members[0].state_hash_check->answer(std::string(8, '\0')));
}

}  // namespace
}  // namespace flurm::ctld
