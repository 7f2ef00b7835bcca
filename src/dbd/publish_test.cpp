// dbd/publish_test.cpp — what a controller is told does not depend on which records the two books share.
#include "dbd/publish.hpp"

#include <gtest/gtest.h>

#include <functional>

#include "acct/edit.hpp"

namespace flurm::dbd {
namespace {

constexpr TimeS kNow{1000};

/// `parent`: of an account, which has no user.
void add(acct::Books& books, const std::string& account, const std::string& user, const std::string& parent = "") {
  acct::Assoc wish;
  wish.cluster = "c";
  wish.account = account;
  wish.user = user;
  ASSERT_TRUE(acct::add_assoc(books, wish, parent, books.next_assoc_id, kNow));
  if (user.empty()) return books.accounts.set(account, {.name = account});
  books.users.set(user, {.name = user});
  acct::ensure_default(books, "c", user, kNow);
}

/// As after a reading of the database.
acct::Books sharing_nothing(const acct::Books& books) {
  acct::Books copy = books;
  for (const auto& [id, row] : books.assocs().rows()) copy.set_assoc(*row);
  for (const auto& [name, row] : books.accounts.rows()) copy.accounts.set(name, *row);
  return copy;
}

TEST(Publish, tells_the_same_whether_or_not_records_are_shared) {
  acct::Books books = acct::founding_books(kNow);
  acct::add_cluster(books, {.name = "c"}, {}, kNow);
  add(books, "science", "", "root");
  add(books, "physics", "", "science");
  add(books, "arts", "", "root");
  add(books, "physics", "ann");
  add(books, "arts", "bob");
  const auto id_of = [&](const char* account, const char* user) {
    return books.find_assoc("c", account, user, "")->id;
  };
  const std::vector<std::function<void()>> changes{
      [&] { add(books, "arts", "ann"); },
      [&] { acct::make_default(books, id_of("arts", "ann"), kNow); },
      [&] {
        acct::Assoc limited = *books.account_assoc("c", "science");
        limited.limits.max_jobs = 3;
        books.set_assoc(std::move(limited));
      },
      [&] { books.accounts.set("arts", {.name = "arts", .coordinators = {"bob"}}); },
      [&] { ASSERT_TRUE(acct::move_account(books, id_of("physics", ""), "arts", kNow)); },
      [&] { acct::remove_assocs(books, {id_of("physics", "ann")}, {}, kNow); },
  };
  for (const auto& change : changes) {
    const acct::Books before = books;
    change();
    const wire::AccountingUpdate told = updates(before, books, "c");
    EXPECT_FALSE(told.update_list.empty());
    EXPECT_TRUE(told == updates(sharing_nothing(before), books, "c")) << "change " << &change - changes.data();
  }
}

}  // namespace
}  // namespace flurm::dbd
