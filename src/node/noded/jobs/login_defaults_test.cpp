// noded/jobs/login_defaults_test.cpp — the files from which a login shell gets its first variables.
#include "noded/jobs/login_defaults.hpp"

#include <gtest/gtest.h>

namespace flurm::noded {
namespace {

TEST(LoginDefaults, environment_file_is_read_as_pam_env_does) {
  exec::Environment env({"A=old"});
  apply_environment_file("# B=no\n A=1\r\nexport B=\"x y\"\nC='z' # why\nD=\nnot a=name\n=1\nE=$A\n\nF=a=b", env);
  EXPECT_EQ(env.entries(), (std::vector<std::string>{"A=1", "B=x y", "C=z", "D=", "E=$A", "F=a=b"}));
}

TEST(LoginDefaults, path_comes_from_login_defs) {
  constexpr std::string_view kText = "#ENV_PATH /no\nENV_SUPATH\tPATH=/sbin\nENV_PATH   /bin \nENV_PATHS /no\n";
  exec::Environment env;
  apply_login_defs(kText, false, env);
  EXPECT_EQ(env.get("PATH"), "/bin");
  apply_login_defs(kText, true, env);
  EXPECT_EQ(env.get("PATH"), "/sbin");
}

}  // namespace
}  // namespace flurm::noded
