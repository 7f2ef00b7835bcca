// dbd/modify/publish_test.cpp — what a controller is told does not depend on which records the two books share.
#include "dbd/modify/publish.hpp"

#include <gtest/gtest.h>

#include <functional>

#include "acct/edit.hpp"
#include "acct_wire/received.hpp"
#include "base/slurm_releases.hpp"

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
      [&] { books.wckeys.set(1, {.id = 1, .cluster = "c", .user = "bob", .name = "key", .is_default = true}); },
      [&] { books.users.set("ann", {.name = "ann", .admin_level = acct::AdminLevel::admin}); },
      [&] { add(books, "music", "", "arts"); },
      [&] { books.users.erase("ann"); },
  };
  for (const auto& change : changes) {
    // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): the change alters `books`
    const acct::Books before = books;
    change();
    for (const std::uint16_t version : {wire::v22_05, wire::kNewestVersion}) {
      const wire::AccountingUpdate told = updates(before, books, "c", version);
      EXPECT_FALSE(told.update_list.empty());
      EXPECT_TRUE(told == updates(sharing_nothing(before), books, "c", version))
          << "change " << &change - changes.data();
    }
  }
}

TEST(Publish, a_controller_follows_renamed_users_also_where_two_change_names) {
  acct::Books books = acct::founding_books(kNow);
  acct::add_cluster(books, {.name = "c"}, {}, kNow);
  add(books, "arts", "", "root");
  add(books, "arts", "ann");
  add(books, "arts", "bob");
  books.users.set("ann", {.name = "ann", .admin_level = acct::AdminLevel::admin});
  books.accounts.set("arts", {.name = "arts", .coordinators = {"ann"}});
  books.wckeys.set(1, {.id = 1, .cluster = "c", .user = "ann", .name = "key"});
  const std::uint32_t anns = books.find_assoc("c", "arts", "ann", "")->id;
  using Renames = std::vector<std::pair<std::string, std::string>>;
  for (const Renames& renames : {Renames{{"ann", "zoe"}}, Renames{{"bob", "cy"}, {"ann", "bob"}},
                                 Renames{{"ann", "x"}, {"bob", "ann"}, {"x", "bob"}}}) {
    acct::Books now = books;
    for (const auto& [from, to] : renames) acct::rename_user(now, from, to);
    const std::string& name = renames.back().second;
    const acct::News news = acct::read_update(books, updates(books, now, "c", wire::kNewestVersion), "c");
    ASSERT_EQ(news.records.assocs().size(), std::min<std::size_t>(renames.size(), 2));
    for (const auto& [id, assoc] : news.records.assocs().rows()) EXPECT_EQ(assoc->user, now.assocs().find(id)->user);
    EXPECT_EQ(news.records.assocs().find(anns)->user, name);
    EXPECT_EQ(news.records.wckeys.find(1)->user, name);
    EXPECT_EQ(news.records.accounts.find("arts")->coordinators, std::set{name});
    EXPECT_EQ(news.records.users.find(name)->admin_level, acct::AdminLevel::admin);
    for (const std::string each : {"ann", "bob", "cy", "zoe"})
      EXPECT_EQ(std::ranges::count(news.users_gone, each) != 0, books.users.find(each) && !now.users.find(each))
          << each;
  }
}

TEST(Publish, a_controller_hears_of_a_comment) {
  acct::Books books = acct::founding_books(kNow);
  acct::add_cluster(books, {.name = "c"}, {}, kNow);
  const acct::Books before = books;
  acct::Assoc root = *books.account_assoc("c", "root");
  root.comment = "paid until May";
  books.set_assoc(root);
  const acct::News news = acct::read_update(before, updates(before, books, "c", wire::kNewestVersion), "c");
  ASSERT_NE(news.records.assocs().find(root.id), nullptr);
  EXPECT_EQ(news.records.assocs().find(root.id)->comment, root.comment);
}

TEST(Publish, only_releases_before_23_11_hear_of_those_that_a_new_association_has_moved) {
  acct::Books books = acct::founding_books(kNow);
  acct::add_cluster(books, {.name = "c"}, {}, kNow);
  add(books, "arts", "", "root");
  add(books, "arts", "ann");
  const acct::Books before = books;
  add(books, "arts", "bob");
  const auto assocs_told = [&](std::uint16_t version) {
    std::size_t count = 0;
    for (const wire::UpdateObject& each : updates(before, books, "c", version).update_list) count += each.assocs.size();
    return count;
  };
  EXPECT_EQ(assocs_told(wire::v23_02), 5U);  // the two of root, arts, ann and bob
  EXPECT_EQ(assocs_told(wire::v23_11), 1U);
}

}  // namespace
}  // namespace flurm::dbd
