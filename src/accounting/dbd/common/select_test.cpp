// dbd/common/select_test.cpp — whose usage belongs to an account.
#include "dbd/common/select.hpp"

#include <gtest/gtest.h>

namespace flurm::dbd {
namespace {

TEST(OwnersOfUsage, goes_by_the_numbers_of_the_cluster_and_keeps_deleted_ones) {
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
  EXPECT_EQ(owners_of_usage(books, "one", {12}), (Owners{{12, {12}}, {13, {12}}, {14, {12}}}));
  EXPECT_EQ(owners_of_usage(books, "one", {11, 13}),
            (Owners{{11, {11}}, {12, {11}}, {13, {11, 13}}, {14, {11, 13}}, {15, {11}}}));
  EXPECT_EQ(owners_of_usage(books, "one", {0, 2, 15}), (Owners{{2, {2}}, {15, {15}}}));
  EXPECT_EQ(owners_of_usage(books, "two", {12}), (Owners{{12, {12}}}));
}

}  // namespace
}  // namespace flurm::dbd
