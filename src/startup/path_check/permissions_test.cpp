// path_check/permissions_test.cpp — which permissions are reported under each rule.
#include "path_check/permissions.hpp"

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include "exec/fd.hpp"
#include "exec/remove_tree.hpp"

namespace flurm::path_check {
namespace {

using enum ConfiguredPath::Rule;

class PathCheck : public testing::Test {
 protected:
  static constexpr uid_t kOther = 65533;

  void SetUp() override { ASSERT_NE(mkdtemp(top_.data()), nullptr); }
  void TearDown() override { EXPECT_TRUE(exec::remove_tree(top_)); }

  /// A directory if `name` ends in a slash.
  std::string make(const std::string& name, mode_t mode) const {
    std::string path = top_ + "/" + name.substr(0, name.find_last_not_of('/') + 1);
    EXPECT_TRUE(name.ends_with('/') ? mkdir(path.c_str(), mode) == 0 : exec::replace_file(path, "", mode).has_value());
    EXPECT_EQ(chmod(path.c_str(), mode), 0);
    return path;
  }
  std::string problem(const std::string& pattern, ConfiguredPath::Rule rule = not_writable) const {
    const std::vector<Finding> findings = check_paths({{"Key", pattern, rule}}, trusted_accounts(slurm_user_));
    return findings.empty() ? "" : findings.front().text;
  }

  std::string top_ = "/tmp/flurm-paths-XXXXXX";
  auth::User slurm_user_;
};

TEST_F(PathCheck, a_program_and_the_directories_above_it) {
  const std::string open = make("open/", 0777);
  EXPECT_EQ(problem(make("safe", 0755)), "");
  EXPECT_EQ(problem(make("writable", 0757)),
            "users can change " + top_ + "/writable, because it is writable by all users");
  EXPECT_EQ(problem(make("open/safe", 0755)),
            "users can change " + open + "/safe, because " + open + " is writable by all users");
  EXPECT_EQ(problem("/dev/null"), "");
  EXPECT_EQ(problem("relative"), "");
}

TEST_F(PathCheck, a_missing_path_that_users_can_create) {
  const std::string sticky = make("sticky/", 01777);
  EXPECT_EQ(problem(top_ + "/missing/below"), "");
  EXPECT_EQ(problem(sticky + "/missing/below"),
            "users can create " + sticky + "/missing/below, because " + sticky + " is writable by all users");
  EXPECT_EQ(problem(sticky + "/missing", not_writable_if_exists), "");
}

TEST_F(PathCheck, a_pattern_covers_its_matches_and_its_directory) {
  make("prolog.d/", 0755);
  make("prolog.d/a", 0755);
  EXPECT_EQ(problem(top_ + "/prolog.d/*"), "");
  make("prolog.d/b", 0777);
  EXPECT_TRUE(problem(top_ + "/prolog.d/*").contains("/prolog.d/b,"));
  EXPECT_TRUE(problem(make("sticky/", 01777) + "/*.sh").contains("/sticky"));
}

TEST_F(PathCheck, sticky_directories_and_secrets) {
  EXPECT_NE(problem(make("sticky/", 01777)), "");
  EXPECT_EQ(problem(top_ + "/sticky", may_be_sticky), "");
  EXPECT_NE(problem(make("open/", 0777), may_be_sticky), "");
  EXPECT_EQ(problem(make("shared", 0640), not_readable), "");
  EXPECT_TRUE(problem(make("public", 0644), not_readable).starts_with("all users can read"));
}

TEST_F(PathCheck, slurm_user_and_its_own_group_are_trusted) {
  const auto daemon = auth::find_user("daemon");
  if (geteuid() != 0 || !daemon) GTEST_SKIP() << "needs root";
  const std::string directory = make("state/", 0775);
  EXPECT_EQ(problem(directory), "");
  ASSERT_EQ(chown(directory.c_str(), daemon->uid, daemon->gid), 0);
  EXPECT_TRUE(problem(directory).contains("is owned by UID"));
  slurm_user_ = *daemon;
  EXPECT_EQ(problem(directory), "");
  ASSERT_EQ(chown(directory.c_str(), daemon->uid, kOther), 0);
  EXPECT_TRUE(problem(directory).contains("is writable by its group"));
}

}  // namespace
}  // namespace flurm::path_check
