// dbd/select_test.cpp — whose usage belongs to an account.
#include "dbd/select.hpp"

#include <gtest/gtest.h>

namespace flurm::dbd {
namespace {

TEST(WithThoseBelow, goes_by_the_numbers_of_the_cluster_and_keeps_deleted_ones) {
  acct::Books books;
  for (const auto& [id, parent] : {std::pair{1U, 0U}, {2U, 1U}, {3U, 2U}, {4U, 3U}, {5U, 1U}}) {
    acct::Assoc assoc;
    assoc.cluster = "one";
    assoc.id = id;
    assoc.cluster_number = id + 10;
    assoc.parent_id = parent;
    assoc.account = "a" + std::to_string(id);
    assoc.deleted = id == 3;
    books.set_assoc(std::move(assoc));
  }
  using Numbers = std::vector<std::uint32_t>;
  EXPECT_EQ(with_those_below(books, "one", {12}), (Numbers{12, 13, 14}));
  EXPECT_EQ(with_those_below(books, "one", {11, 13}), (Numbers{11, 12, 13, 14, 15}));
  EXPECT_EQ(with_those_below(books, "one", {2, 15}), (Numbers{2, 15}));
  EXPECT_EQ(with_those_below(books, "two", {12}), (Numbers{12}));
}

}  // namespace
}  // namespace flurm::dbd
