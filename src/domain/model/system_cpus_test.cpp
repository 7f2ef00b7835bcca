// model/system_cpus_test.cpp — which CPUs are kept from jobs.
#include "model/system_cpus.hpp"

#include "gtest/gtest.h"

namespace flurm::model {
namespace {

TEST(SystemCpus, are_whole_cores_from_the_end_or_by_name) {
  NodeConfig node{.cpus = 8, .sockets = 2, .cores = 2, .threads = 2};
  const auto kept = [&](std::uint16_t count, std::string list) {
    node.core_spec_count = count;
    node.cpu_spec_list = std::move(list);
    return system_cpus(node).list();
  };
  EXPECT_EQ(kept(0, ""), "");
  EXPECT_EQ(kept(1, ""), "6-7");
  EXPECT_EQ(kept(2, ""), "2-3,6-7");
  EXPECT_EQ(kept(9, ""), "2-7") << "one is left for jobs";
  EXPECT_EQ(kept(0, "2"), "2-3");
  node.cpus = 4;  // one for each core
  EXPECT_EQ(kept(1, ""), "3");
}

}  // namespace
}  // namespace flurm::model
