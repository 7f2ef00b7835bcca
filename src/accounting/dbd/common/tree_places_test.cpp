// dbd/common/tree_places_test.cpp — the numbers are counted once, and never those of other books.
#include "dbd/common/tree_places.hpp"

#include <gtest/gtest.h>

namespace flurm::dbd {
namespace {

void add(acct::Books& books, const std::string& cluster, std::uint32_t id, std::uint32_t parent) {
  acct::Assoc assoc;
  assoc.cluster = cluster;
  assoc.id = id;
  assoc.parent_id = parent;
  assoc.account = "a" + std::to_string(id);
  books.set_assoc(std::move(assoc));
}

TEST(TreePlaces, are_kept_for_each_cluster_until_the_books_are_others) {
  acct::Books books;
  add(books, "one", 1, 0);
  add(books, "one", 2, 1);
  add(books, "one", 3, 1);
  add(books, "two", 4, 0);
  const auto before = std::make_shared<const acct::Books>(books);
  add(books, "one", 5, 2);
  const auto after = std::make_shared<const acct::Books>(books);

  TreePlaces places;
  const auto first = places.of(before, "one");
  EXPECT_EQ(*places.of(before, "two"), (TreePlaces::Lefts{{4, 1}}));
  EXPECT_EQ(places.of(before, "one"), first);
  EXPECT_EQ(*places.of(after, "one"), (TreePlaces::Lefts{{1, 1}, {2, 2}, {5, 3}, {3, 6}}));
  EXPECT_EQ(*first, (TreePlaces::Lefts{{1, 1}, {2, 2}, {3, 4}}));
}

}  // namespace
}  // namespace flurm::dbd
