// noded/profile/profiler.hpp — samples the steps that have a profile, and stores the samples in batches.
#pragma once
#include <functional>
#include <set>

#include "noded/context/node_context.hpp"
#include "noded/profile/influx.hpp"

namespace flurm::noded {

class Profiler {
 public:
  explicit Profiler(NodeContext& node) : node_(node), influx_(node.loop, node.setup.settings.influx) {}

  /// `report_end` is called when delays_end() can no longer be true, if it ever could.
  void follow(const NodeJobPtr& job, const StepLink::Ptr& link, std::function<void()> report_end);
  /// The step has ended, but its HDF5 file is not complete: a user's next command may be sh5util.
  bool delays_end(const StepLink& link) const;

 private:
  io::Task<void> record(NodeJobPtr job, StepLink::Ptr link);
  io::Task<void> record_file(NodeJobPtr job, StepLink::Ptr link, std::function<void()> report_end);
  /// Returns whether the profile goes on.
  io::Task<bool> store(StepLink::Ptr link, std::vector<exec::ProfileSample> samples);

  NodeContext& node_;
  InfluxSender influx_;
  std::set<const StepLink*> open_files_;
};

}  // namespace flurm::noded
