// conf/support_test.cpp — the support table agrees with the parsers.
#include "conf/support.hpp"

#include <gtest/gtest.h>

#include "conf/slurm_keys.hpp"

namespace flurm::conf {
namespace {

template <class T>
void expect_rows(std::string_view within, std::span<const Key<T>> keys) {
  for (const Key<T>& key : keys)
    EXPECT_TRUE(!key.removed.empty() || find_setting("slurm.conf", within, key.name)) << key.name;
}

TEST(SupportTable, every_key_that_is_parsed_has_a_row) {
  expect_rows("", slurm_keys());
  expect_rows("NodeName", node_keys());
  expect_rows("PartitionName", partition_keys());
}

TEST(SupportTable, no_documented_option_is_refused) {
  for (const Setting& row : all_settings()) {
    const Key<Config>* key = row.file == "slurm.conf" ? find_key(slurm_keys(), row.within) : nullptr;
    if (!key || !key->choices.empty()) continue;
    Config config;
    EXPECT_TRUE(apply(*key, row.name == "Autobind" ? "Autobind=cores" : row.name, config)) << row.name;
  }
}

}  // namespace
}  // namespace flurm::conf
