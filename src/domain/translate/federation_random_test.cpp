// translate/federation_random_test.cpp — random histories of three clusters' state machines, which exchange encoded
// messages that are lost, duplicated and reordered. FLURM_SEEDS sets the number of histories.
#include <deque>
#include <random>

#include "base/slurm_releases.hpp"
#include "base/testing/seeds.hpp"
#include "gtest/gtest.h"
#include "state/cluster/federation.hpp"
#include "state/world.hpp"
#include "translate/sibling_messages.hpp"

namespace flurm::ctld {
namespace {

using model::ClusterId;

class FederationHistory {
 public:
  explicit FederationHistory(unsigned seed) : random_(seed), version_(wire::kVersions[seed % wire::kVersions.size()]) {
    for (const ClusterId id : kIds) {
      at(id).state.settings.min_job_age_s = 0;
      at(id).run(state::SetFederation{.name = "f",
                                      .self = id,
                                      .members = {{.id = 1, .name = "a", .host = "a"},
                                                  {.id = 2, .name = "b", .host = "b"},
                                                  {.id = 3, .name = "c", .host = "c"}}});
    }
  }

  void run() {
    exchange_all();
    for (int step = 0; step < 600; ++step) {
      disturb();
      if (step >= 200 && below(40) == 0)
        at(1 + below(3))
            .run(state::SetRouting{
                .policy = static_cast<fed::Policy>(below(3)), .disable = below(8), .enable = below(8)});
    }
    for (const ClusterId id : kIds) at(id).run(state::SetRouting{.enable = 7});
    for (const auto& [id, job] : expected_) update(id, kInfinite32);
    for (int round = 0; round < 150 && !is_idle(); ++round) {
      exchange_all();
      for (const ClusterId id : kIds) {
        for (const JobId job : ids(at(id).state.active)) finish(id, job);
        for (const JobId job : ids(at(id).state.pending)) schedule(id, job);
      }
      pass_time(round % 3 == 2 ? 31 : 0);
    }
    for (const Packet& late : std::exchange(network_, {})) deliver(late);
    exchange_all();
    EXPECT_TRUE(is_idle()) << "a job or a lock is left";
    for (const auto& [id, job] : expected_) {
      const model::Job& record = at(model::origin_of(id)).at(id);
      EXPECT_TRUE(record.state.finished()) << id.v;
      EXPECT_TRUE(job.cancelled || (job.starts > 0 && record.state.base == model::JobBase::complete))
          << id.v << " was lost";
    }
  }

  int remote_starts = 0;

 private:
  static constexpr ClusterId kIds[] = {1, 2, 3};
  struct Expected {
    int starts = 0, requeues = 0;
    bool cancelled = false;
  };
  struct Packet {
    ClusterId from = 0, to = 0;
    std::vector<SiblingFrame> frames;
    std::optional<state::SiblingEvent> response;  // then `frames` is empty
    std::uint64_t up_to = 0;
  };

  state::test::World& at(ClusterId id) { return worlds_[id - 1]; }
  unsigned below(std::size_t limit) { return static_cast<unsigned>(random_() % limit); }
  static std::vector<JobId> ids(const PersistentMap<model::Job>& jobs) {
    std::vector<JobId> all;
    jobs.for_each([&](std::uint64_t, const auto& job) {
      all.push_back(job->id);
      return true;
    });
    return all;
  }
  JobId any_of(const PersistentMap<model::Job>& jobs) { return jobs.empty() ? JobId{} : ids(jobs)[below(jobs.size())]; }
  bool is_idle() {
    return std::ranges::all_of(worlds_,
                               [](const auto& w) { return w.state.pending.empty() && w.state.active.empty(); });
  }

  void disturb() {
    const ClusterId id = 1 + below(3), other = 1 + (id + below(2)) % 3;
    state::test::World& w = at(id);
    const unsigned choice = below(100);
    if (choice < 4) {
      submit(id);
    } else if (choice < 24) {
      if (!w.state.federation.sibling(other)->outbox.empty() || below(4) == 0)
        network_.push_back(queued(id, other, 1 + below(6)));
    } else if (choice < 64) {
      transmit();
    } else if (choice < 82) {
      schedule(id, any_of(w.state.pending));
    } else if (choice < 87) {
      finish(id, any_of(w.state.active));
    } else if (choice < 93) {
      intervene(id, any_of(below(2) ? w.state.pending : w.state.jobs));
    } else if (choice < 95) {
      pass_time(below(8) ? 1 : 40);
    } else if (choice < 98) {
      network_.push_back(sync(id, other));
    } else if (choice < 99) {
      w.run(state::SiblingEvent{.kind = state::SiblingEvent::Kind::unreachable, .cluster = other});
    } else {  // a new leader, from a snapshot
      w.state = state::load(state::save(w.state)).value();
      w.run(state::FederationTick{.new_leader = true});
    }
  }

  const char* any_clusters() { return std::array{"", "", "a,b", "b,c", "c"}[below(5)]; }

  void submit(ClusterId id) {
    state::SubmitJob job = at(id).job();
    job.request.client_version = version_;
    job.clusters = any_clusters();
    job.sibling_request = sibling_request({});
    if (!expected_.empty() && below(5) == 0)
      job.dependencies.push_back({.job = std::next(expected_.begin(), below(expected_.size()))->first});
    expected_[at(id).run(job).job];
  }

  void update(JobId job, std::optional<std::uint32_t> priority) {
    state::UpdateJobs change{.targets = {{.job = job}}, .by_operator = true};
    change.priority = priority;
    if (!priority) change.clusters = any_clusters();
    change.sibling_update = sibling_update({});
    if (at(model::origin_of(job)).run(change).code != Errc::controller_unreachable) return;
    exchange_all();
    at(model::origin_of(job)).run(change);
  }

  void intervene(ClusterId id, JobId job) {
    if (!job.v) return;
    const unsigned choice = below(8);
    if (choice == 0) {
      expected_[job].cancelled = true;
      at(id).cancel({{.job = job}});
    } else if (choice < 4) {  // by its user, or by the cluster that runs it
      const ClusterId where = at(id).at(job).state.running() ? id : model::origin_of(job);
      expected_[job].requeues += at(where).run(state::RequeueJobs{.targets = {{.job = job}}}).code == Errc::success;
    } else {
      update(job, choice == 4 ? std::nullopt : std::optional(choice == 5 ? 0 : kInfinite32));
    }
  }

  void schedule(ClusterId id, JobId job) {
    if (!at(id).state.pending.find(job.v)) return;
    at(id).start(job, below(4), 1U << below(4));
    if (!at(id).at(job).state.running()) return;
    remote_starts += id != model::origin_of(job);
    Expected& expected = expected_[job];
    EXPECT_LE(++expected.starts, 1 + expected.requeues) << job.v << " ran twice";
    // A cancelled job that is then requeued may still be terminating elsewhere.
    for (const ClusterId other : kIds)
      EXPECT_TRUE(other == id || expected.cancelled || !at(other).state.active.find(job.v))
          << job.v << " runs on two clusters";
  }

  void finish(ClusterId id, JobId job) {
    if (!job.v) return;
    if (at(id).at(job).state.running())
      at(id).end(job);
    else
      at(id).clean(job, at(id).at(job).completing_nodes.at(0));
  }

  void pass_time(std::int64_t seconds) {
    for (auto& w : worlds_) {
      w.now = w.now + seconds;
      w.run(state::FederationTick{.resolved = state::test_watches(w.state, w.now)});
    }
  }

  Packet queued(ClusterId from, ClusterId to, std::size_t most) {
    Packet packet{.from = from, .to = to};
    at(from).state.federation.sibling(to)->outbox.for_each([&](std::uint64_t number, const auto& message) {
      if (auto frame = encode_for_sibling(at(from).state, to, *message, version_)) packet.frames.push_back(*frame);
      packet.up_to = number;
      return packet.frames.size() < most;
    });
    return packet;
  }

  Packet sync(ClusterId from, ClusterId to) {
    const state::ClusterState& s = at(from).state;
    return {from, to, {*encode_for_sibling(s, to, s.federation.sync_for(to, s.jobs, s.now), version_)}};
  }

  /// Returns the response to a request.
  std::optional<Packet> deliver(const Packet& packet) {
    if (packet.response) {
      at(packet.to).run(*packet.response);
      return std::nullopt;
    }
    state::SiblingMessages command{.from = packet.from};
    for (const SiblingFrame& frame : packet.frames) {
      command.messages.push_back(decode_from_sibling(frame, version_).value().message);
      if (command.messages.back().kind == fed::Kind::submit) command.copies.push_back(at(packet.to).job());
    }
    const state::Reply reply =
        at(packet.to).run(state::decode(state::encode({.command = command}, state::kFormat))->command);
    state::SiblingEvent event{
        .kind = state::SiblingEvent::Kind::responded, .cluster = packet.to, .up_to = packet.up_to};
    for (std::size_t i = 0; i < command.messages.size(); ++i)
      if (command.messages[i].kind == fed::Kind::lock && reply.results.at(i).code == Errc::success)
        event.granted.push_back(command.messages[i].number);
    return Packet{.from = packet.to, .to = packet.from, .response = event};
  }

  void transmit() {
    if (network_.empty()) return;
    const auto position = below(4) ? network_.end() - 1 : network_.begin() + below(network_.size());
    const Packet packet = std::move(*position);
    network_.erase(position);
    if (below(4) == 0) network_.push_front(packet);
    if (below(10) == 0) return;
    if (const auto response = deliver(packet)) network_.push_back(*response);
  }

  /// Without syncs, which would hide a lost message.
  void exchange_all() {
    for (const ClusterId from : kIds)
      for (const ClusterId to : kIds)
        if (from != to) deliver(*deliver(queued(from, to, 1000)));
  }

  std::mt19937 random_;
  std::uint16_t version_;
  std::array<state::test::World, 3> worlds_{state::test::World(), state::test::World(), state::test::World()};
  std::deque<Packet> network_;
  std::map<JobId, Expected> expected_;
};

TEST(FederationRandom, no_job_is_lost_run_twice_or_left_locked) {
  const auto seeds = static_cast<int>(count_of_seeds(300));
  int remote_starts = 0;
  for (int seed = 1; seed <= seeds && !HasFailure(); ++seed) {
    SCOPED_TRACE(fmt::format("seed {}", seed));
    FederationHistory history(static_cast<unsigned>(seed));
    history.run();
    remote_starts += history.remote_starts;
  }
  EXPECT_GT(remote_starts, seeds);
}

}  // namespace
}  // namespace flurm::ctld
