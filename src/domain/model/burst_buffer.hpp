// model/burst_buffer.hpp — a job's burst buffer, and the pools that it may be taken from
// (docs/configure/site-scripts.md).
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/types.hpp"

namespace flurm::codec {
class Archive;
}

namespace flurm::model {

/// In the order in which they come. Those that are named as a function of burst_buffer.lua last until it has returned.
enum class BufferStep : std::uint8_t {
  pending,
  setup,
  data_in,
  test_data_in,
  real_size,
  staged_in,
  paths,
  pre_run,
  running,
  post_run,
  data_out,
  test_data_out,
  job_teardown,
  complete,
};

struct BurstBuffer {
  std::string pool;        ///< empty: it takes no room that is counted
  std::uint64_t size = 0;  ///< in the pool's unit, usually bytes
  BufferStep step = BufferStep::pending;
  std::uint32_t turn = 0;  ///< counts its steps: an answer about an earlier one is passed over
  bool failed = false;     ///< in this step; it is kept as it is for somebody to look at
  bool hurry = false;      ///< nothing is to be staged out
  TimeS created;
  std::vector<std::string> environment;  ///< NAME=value, of slurm_bb_paths

  bool holds_room() const { return step != BufferStep::pending && step != BufferStep::complete; }
  bool stages_in() const { return step >= BufferStep::setup && step < BufferStep::staged_in; }
  bool stages_out() const { return step >= BufferStep::post_run && step < BufferStep::job_teardown; }
  /// Its job has nodes, and must not begin yet.
  bool prepares_run() const { return step == BufferStep::paths || step == BufferStep::pre_run; }
};

/// What slurm_bb_pools says of one; all in its own unit.
struct BufferPool {
  std::string name;
  std::uint64_t granularity = 1, total = 0, unfree = 0;
  bool operator==(const BufferPool&) const = default;
};

/// Sizes are cut to this, so that no sum of them overflows: 1 EiB.
inline constexpr std::uint64_t kBufferSizeMax = std::uint64_t{1} << 60;

struct BufferStepInfo {
  std::string_view function;  ///< without "slurm_bb_"; empty: there is none to call
  std::string_view state;     ///< as clients show it
  std::uint16_t number;       ///< slurm 22.05 slurm/slurm.h BB_STATE_*
};
const BufferStepInfo& info_of(BufferStep step);

void fields(codec::Archive& ar, BurstBuffer& buffer);
void fields(codec::Archive& ar, BufferPool& pool);

}  // namespace flurm::model
