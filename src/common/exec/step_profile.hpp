// exec/step_profile.hpp — the profile of a step: what flurmnd samples, and what it passes to flurmhdf5.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "base/types.hpp"

namespace flurm::codec {
class Archive;
}

namespace flurm::exec {

/// The supervisor keeps it, so that a restarted flurmnd continues the profile.
struct StepProfile {
  std::uint32_t energy_s = 0, filesystem_s = 0, network_s = 0;  ///< between samples; 0: none
  std::string user_name;
  std::vector<std::uint32_t> gids;
  std::uint32_t cpus_per_task = 1;
};

struct ProfileValue {
  std::string name;
  double value = 0;
  bool is_whole = false;
};

struct ProfileSample {
  std::string series;  ///< "Tasks/3", "Energy", "Filesystem" or "Network"
  TimeS time;
  std::vector<ProfileValue> values;
};

/// Samples to append to DIRECTORY/USER/FILE.
struct ProfileBatch {
  static constexpr std::uint16_t kVersion = 1;
  std::string directory, file, node;
  std::uint32_t uid = 0, gid = 0, node_rank = 0, tasks = 0;
  TimeS started_at;
  StepProfile step;
  std::vector<ProfileSample> samples;
};

void fields(codec::Archive& ar, StepProfile& m);
void fields(codec::Archive& ar, ProfileValue& m);
void fields(codec::Archive& ar, ProfileSample& m);
void fields(codec::Archive& ar, ProfileBatch& m);

}  // namespace flurm::exec
