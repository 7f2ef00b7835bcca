// sched/select/shape_key_test.cpp — requests that ask for different things never share a shape.
#include "sched/select/shape_key.hpp"

#include <set>
#include <type_traits>

#include "gtest/gtest.h"
#include "model/job_attributes.hpp"

namespace flurm::sched {
namespace {

/// For each number of a request, the keys of those that differ from an empty one in one bit of it.
template <class Visit>
void for_each_number(Visit visit) {
  model::for_each_job_attribute([&](auto attribute, auto member) {
    const model::JobRequest empty;
    using Number = std::remove_cvref_t<decltype(member(empty))>;
    if constexpr (std::is_unsigned_v<Number>) {
      std::set<std::string> keys;
      for (int bit = 0; bit < std::numeric_limits<Number>::digits; ++bit) {
        model::JobRequest request;
        member(request) = static_cast<Number>(member(empty) ^ std::uint64_t{1} << bit);
        keys.insert(shape_key(request, 0));
      }
      keys.erase(shape_key(empty, 0));
      visit(std::string_view(attribute.name), keys, std::numeric_limits<Number>::digits);
    }
  });
}

TEST(ShapeKey, each_bit_of_a_number_has_its_own_place) {
  std::set<std::string> seen;
  int numbers = 0;
  for_each_number([&](std::string_view name, const std::set<std::string>& keys, std::size_t bits) {
    if (keys.empty()) return;
    ++numbers;
    EXPECT_EQ(keys.size(), name == "bitflags" ? 8 : bits) << name;
    for (const std::string& key : keys) EXPECT_TRUE(seen.insert(key).second) << name;
  });
  EXPECT_EQ(numbers, 28);
  EXPECT_TRUE(seen.insert(shape_key({}, 0)).second);
  EXPECT_TRUE(seen.insert(shape_key({}, 1)).second);
}

TEST(ShapeKey, a_text_counts_with_its_place_and_is_forgotten_with_the_next_request) {
  model::JobRequest wants, avoids, named;
  wants.req_nodes = "n1";
  avoids.exc_nodes = "n1";
  named.name = "n1";
  ShapeKey one, other;
  one.assign(wants, 0);
  other.assign(avoids, 0);
  EXPECT_NE(one, other);
  one.assign(named, 0);
  other.assign({}, 0);
  EXPECT_EQ(one, other);
  EXPECT_EQ(one.hash(), other.hash());
}

}  // namespace
}  // namespace flurm::sched
