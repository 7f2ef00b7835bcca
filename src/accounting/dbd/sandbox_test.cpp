// Which configurations need an exception from the strict sandbox.
#include "dbd/sandbox.hpp"

#include <gtest/gtest.h>

namespace flurm::dbd {
namespace {

class SandboxExceptions : public testing::Test {
 protected:
  bool is_strict() const { return drop_ins().at("50-strict.conf").empty(); }
  std::string settings() const {
    const std::string text = drop_ins().at("60-exceptions.conf");
    return text.empty() ? "" : text.substr(text.find("]\n") + 2);
  }
  DropIns drop_ins() const { return sandbox_exceptions(conf_, {}, needs_, is_prepared_); }

  conf::SlurmdbdConf conf_;
  daemon::Needs needs_;
  bool is_prepared_ = true;
};

TEST_F(SandboxExceptions, UsualPathsNeedNone) {
  needs_.log_file = "/homework/usr/log";
  EXPECT_TRUE(is_strict());
  EXPECT_EQ(settings(), "");
}

TEST_F(SandboxExceptions, APasswordScriptTurnsItOff) {
  conf_.storage_pass_script = "/bin/true";
  EXPECT_FALSE(is_strict());
}

TEST_F(SandboxExceptions, ProtectedDirectories) {
  conf_.archive_dir = "/home";
  EXPECT_EQ(settings(), "ProtectHome=no\n");
  conf_.storage_loc = "/tmp/../etc/slurm/accounting.sqlite";
  EXPECT_EQ(settings(), "ProtectSystem=no\nProtectHome=no\n");
  EXPECT_TRUE(is_strict());
}

TEST_F(SandboxExceptions, Capabilities) {
  is_prepared_ = false;
  conf_.dbd_port = 819;
  EXPECT_EQ(settings(), "CapabilityBoundingSet=CAP_CHOWN\nCapabilityBoundingSet=CAP_NET_BIND_SERVICE\n");
}

TEST(SandboxDropIns, TheUnitIsNoPath) { EXPECT_FALSE(install_drop_ins("../x.service", {})); }

}  // namespace
}  // namespace flurm::dbd
