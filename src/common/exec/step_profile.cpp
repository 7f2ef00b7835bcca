// exec/step_profile.cpp — see step_profile.hpp.
#include "exec/step_profile.hpp"

#include "codec/archive.hpp"

namespace flurm::exec {

void fields(codec::Archive& ar, StepProfile& m) {
  ar("energy_s", m.energy_s);
  ar("filesystem_s", m.filesystem_s);
  ar("network_s", m.network_s);
  ar("user_name", m.user_name);
  ar("gids", m.gids);
  ar("cpus_per_task", m.cpus_per_task);
}

void fields(codec::Archive& ar, ProfileValue& m) {
  ar("name", m.name);
  ar("value", m.value);
  ar("is_whole", m.is_whole);
}

void fields(codec::Archive& ar, ProfileSample& m) {
  ar("series", m.series);
  ar("time", m.time);
  ar("values", m.values);
}

void fields(codec::Archive& ar, ProfileBatch& m) {
  ar("directory", m.directory);
  ar("file", m.file);
  ar("node", m.node);
  ar("uid", m.uid);
  ar("gid", m.gid);
  ar("node_rank", m.node_rank);
  ar("tasks", m.tasks);
  ar("started_at", m.started_at);
  ar("step", m.step);
  ar("samples", m.samples);
}

}  // namespace flurm::exec
