// leader/nodes/idle_watch.cpp — see idle_watch.hpp.
#include "leader/nodes/idle_watch.hpp"

#include <algorithm>

#include "io/clock.hpp"
#include "io/worker.hpp"
#include "state/format.hpp"
#include "translate/idle_causes.hpp"

namespace flurm::ctld {
namespace {

/// A sample reads every pending job, so a long queue is sampled less often.
std::uint64_t idle_sample_interval_ms(const state::ClusterState& state) {
  return std::clamp<std::uint64_t>(state.pending.size() / 10, 10'000, 60'000);
}

}  // namespace

IdleWatch::IdleWatch(ControllerContext& context)
    : context_(context), timer_(context.loop, [this] { io::spawn(sample()); }) {}

void IdleWatch::start() {
  constexpr std::uint64_t kFirstSampleMs = 2000;
  stop();
  timer_.start(kFirstSampleMs);
}

void IdleWatch::stop() {
  ++starts_and_stops_;
  timer_.stop();
  samples_ = {};
}

bool IdleWatch::may_record() const {
  return state::exists_in(context_.replica.format(), state::CountIdle{}) && !context_.replica.migration().frozen();
}

io::Task<> IdleWatch::sample() {
  const std::uint64_t term = starts_and_stops_;
  const std::uint64_t interval_ms = idle_sample_interval_ms(*context_.replica.snapshot());
  const TimeS now = io::now();
  std::optional<state::OccupiedTime> counts;
  if (may_record()) {
    auto counting =
        io::on_worker(context_.loop, [state = context_.replica.snapshot(), now] { return occupancy_of(*state, now); });
    counts = co_await counting;
    if (term != starts_and_stops_) co_return;
  }
  if (!counts || !may_record()) {
    samples_ = {};
  } else if (std::optional<state::IdleSample> due = samples_.add(now, *counts)) {
    state::CountIdle command{std::make_shared<const state::IdleSample>(std::move(*due))};
    std::ignore = co_await context_.replica.propose(std::move(command));
    if (term != starts_and_stops_) co_return;
  }
  timer_.start(interval_ms);
}

}  // namespace flurm::ctld
