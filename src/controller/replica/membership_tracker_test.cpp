// replica/membership_tracker_test.cpp — what a starting controller reports to the others.
#include "replica/membership_tracker.hpp"

#include "gtest/gtest.h"
#include "io/process.hpp"
#include "replicated_log/raft_log.hpp"
#include "transport/test_world.hpp"

namespace flurm::ctld {
namespace {

class UnusedMachine : public replog::Machine {
  void apply(std::uint64_t /*index*/, std::string_view /*entry*/) override {}
  replog::SnapshotJob take_snapshot() override { return {}; }
  Result<void> restore(std::uint64_t /*index*/, std::string_view /*bytes*/) override { return {}; }
};

/// What a controller without a log decides while the only other one is about to open its own.
BootstrapDecision::How decision_beside_starting_peer(bool peer_has_log) {
  io::ignore_sigpipe();
  io::Loop loop;
  UnusedMachine machine;
  const auto members = cluster::local_members(2);
  const auto unopened_log = replog::make_raft_log(loop, machine, {});
  const auto own_link = cluster::Link::make(loop, cluster::link_options(members, 0));
  const auto peer_link = cluster::Link::make(loop, cluster::link_options(members, 1));
  MembershipTracker own(loop, *own_link, *unopened_log, members);
  MembershipTracker peer(loop, *peer_link, *unopened_log, members);
  EXPECT_TRUE(own_link->start() && peer_link->start());
  EXPECT_TRUE(cluster::wait_for(loop, [&] { return !cluster::result_of(loop, own.ask_all()).empty(); }));

  EXPECT_TRUE(cluster::result_of(loop, peer.wait_to_begin(peer_has_log)));
  const auto responses = cluster::result_of(loop, own.ask_all());
  io::run_task(loop, [&] { return own_link->stop(); });
  io::run_task(loop, [&] { return peer_link->stop(); });
  return decide_bootstrap(members[0], false, responses, members.size()).how;
}

TEST(MembershipTracker, an_unopened_log_is_not_reported_as_empty) {
  EXPECT_EQ(decision_beside_starting_peer(true), BootstrapDecision::How::wait);
  EXPECT_EQ(decision_beside_starting_peer(false), BootstrapDecision::How::found);
}

}  // namespace
}  // namespace flurm::ctld
