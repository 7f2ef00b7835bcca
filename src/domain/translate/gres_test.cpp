// translate/gres_test.cpp — a step's resources stand at the places of its job's nodes.
#include "translate/gres.hpp"

#include <cstdint>
#include <memory>
#include <vector>

#include "gtest/gtest.h"
#include "model/job.hpp"
#include "model/step.hpp"

namespace flurm::ctld {
namespace {

// As when the cluster goes back to a slurmctld that counts its nodes otherwise. Node 9 is one that the job has lost.
TEST(StepGres, follows_the_order_of_the_job_whatever_that_is) {
  model::Job job;
  job.allocation =
      std::make_shared<const model::Allocation>(model::Allocation{.shares = {{.node = 7}, {.node = 5}, {.node = 2}}});
  model::StepPlacement placement;
  for (const model::NodeId node : {2U, 9U, 7U})
    placement.shares.push_back({.node = node, .gres = {{.name = "net", .count = node}}});
  const model::Step step{.request = std::make_shared<const model::StepRequest>(),
                         .placement = std::make_shared<const model::StepPlacement>(placement)};
  const auto records = step_gres(job, step, {});
  ASSERT_EQ(records.size(), 1U);
  EXPECT_EQ(records[0].gres_cnt_node_alloc, (std::vector<std::uint64_t>{7, 0, 2}));
  EXPECT_EQ(records[0].node_in_use.count(), 2U);
}

}  // namespace
}  // namespace flurm::ctld
