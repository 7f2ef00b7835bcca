// base/shared_map_test.cpp — beside std::map, with copies that must stay as they were.
#include "base/shared_map.hpp"

#include <gtest/gtest.h>

#include <map>
#include <random>
#include <string>
#include <string_view>

namespace flurm {
namespace {

using SmallPages = SharedMap<std::string, unsigned, 4>;
static_assert(std::forward_iterator<SmallPages::Iterator>);

struct BothMaps {
  SmallPages ours;
  std::map<std::string, unsigned> plain;
};

void expect_alike(const BothMaps& maps, const std::string& key) {
  ASSERT_EQ(maps.ours.size(), maps.plain.size());
  ASSERT_TRUE(std::ranges::equal(maps.ours, maps.plain, [](const auto& one, const auto& other) {
    return one.first == other.first && one.second == other.second;
  }));
  EXPECT_EQ(std::ranges::distance(maps.ours.begin(), maps.ours.lower_bound(key)),
            std::distance(maps.plain.begin(), maps.plain.lower_bound(key)));
  EXPECT_EQ(maps.ours.find(std::string_view(key)) != nullptr, maps.plain.contains(key));
}

void expect_diff_leads_there(const BothMaps& from, const BothMaps& to) {
  auto patched = from.plain;
  std::string last;
  SmallPages::diff(from.ours, to.ours, [&](const std::string& key, const unsigned* before, const unsigned* after) {
    EXPECT_LT(std::exchange(last, key), key);
    EXPECT_EQ(before != nullptr, from.plain.contains(key));
    EXPECT_FALSE(before && after && *before == *after);
    patched.erase(key);
    if (after) patched[key] = *after;
  });
  EXPECT_EQ(patched, to.plain);
  EXPECT_EQ(from.ours == to.ours, from.plain == to.plain);
}

TEST(SharedMap, is_a_map_whose_copies_go_their_own_ways) {
  for (unsigned seed = 0; seed < 10; ++seed) {
    std::mt19937 random(seed);
    std::vector<BothMaps> copies(4);
    for (unsigned turn = 0; turn < 2000 && !HasFailure(); ++turn) {
      BothMaps& maps = copies[random() % copies.size()];
      const std::string key = std::to_string(random() % (2 + 10 * seed));
      const unsigned erasing_in_ten = turn / 500 % 2 == 0 ? 2 : 9;  // the maps grow and shrink in turn
      if (random() % 20 == 0) {
        maps = copies[random() % copies.size()];
      } else if (random() % 10 < erasing_in_ten) {
        maps.ours.erase(key);
        maps.plain.erase(key);
      } else {
        maps.ours.set(key, maps.plain[key] = static_cast<unsigned>(random() % 3));
      }
      for (const BothMaps& each : copies) expect_alike(each, key);
      expect_diff_leads_there(copies[random() % copies.size()], maps);
    }
  }
}

TEST(SharedMap, a_change_of_a_copy_costs_one_page) {
  SharedMap<int, std::shared_ptr<int>, 8> map;
  const auto held = std::make_shared<int>();
  for (int key = 0; key < 1000; ++key) map.set(key, held);
  auto copy = map;
  EXPECT_EQ(held.use_count(), 1001);
  copy.set(500, nullptr);
  EXPECT_EQ(held.use_count(), 1001 + 7);
}

}  // namespace
}  // namespace flurm
