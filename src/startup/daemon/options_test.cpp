// Command lines as sites give them to slurmctld, slurmd and slurmdbd, and what a daemon makes of them.
#include "daemon/options.hpp"

#include <gtest/gtest.h>
#include <unistd.h>

namespace flurm::daemon {
namespace {

struct Given {
  Manner manner;
  bool restores = false;
  std::string file, feature, conf;
  std::optional<int> status;
  std::string out, err;
};

Given give(std::vector<std::string> words) {
  Given given;
  CommandLine line{.program = "flurmxd",
                   .version = "flurm 1.2.3",
                   .build = "(commit abc)",
                   .usage = "Usage: flurmxd\n",
                   .more = "Read the manual.\n",
                   .options = options_of(given.manner)};
  line.options.push_back(
      {.letter = 'R', .takes = Option::Value::file, .value = "FILE", .act = [&](const std::string& v) {
         given.restores = true;
         given.file = v;
       }});
  line.options.push_back(
      {.letter = 'F', .takes = Option::Value::attached, .value = "FEATURE", .act = [&](const std::string& v) {
         given.feature = v;
       }});
  line.options.push_back(
      {.name = "conf", .takes = Option::Value::needed, .value = "TEXT", .act = [&](const std::string& v) {
         given.conf = v;
       }});
  line.options.push_back({.letter = 'i', .help = "not needed here: nothing is ignored"});
  words.insert(words.begin(), "/usr/sbin/slurmxd");
  std::vector<char*> argv;
  argv.reserve(words.size());
  for (std::string& word : words) argv.push_back(word.data());
  testing::internal::CaptureStdout();
  testing::internal::CaptureStderr();
  given.status = parse(line, static_cast<int>(argv.size()), argv.data());
  given.out = testing::internal::GetCapturedStdout();
  given.err = testing::internal::GetCapturedStderr();
  return given;
}

TEST(Options, TakenTogetherAndApart) {
  const Given given = give({"-Dsvv", "-n", "-5", "-L", "/var/log/x", "--conf", "CPUs=1 Boards=1"});
  EXPECT_EQ(given.status, std::nullopt);
  EXPECT_TRUE(given.manner.foreground && given.manner.to_stderr && given.manner.changes_folder);
  EXPECT_EQ(given.manner.verbose, 2);
  EXPECT_EQ(given.manner.nice, -5);
  EXPECT_EQ(given.conf, "CPUs=1 Boards=1");
  EXPECT_EQ(given.manner.arguments(), (std::vector<std::string>{"-D", "-v", "-v", "-L", "/var/log/x"}));
}

TEST(Options, ServiceOfSystemd) {
  const Given given = give({"--systemd"});
  EXPECT_TRUE(given.manner.foreground && given.manner.changes_folder);
  EXPECT_FALSE(given.manner.to_stderr);  // the journal would have everything twice
}

// slurmctld's -R stands alone; ours of earlier releases has a file behind it.
TEST(Options, AFileThatMayBeMissing) {
  for (const auto& words : {std::vector<std::string>{"-R"}, {"-R", "-v"}, {"-Rv"}}) {
    const Given given = give(words);
    EXPECT_EQ(given.status, std::nullopt);
    EXPECT_TRUE(given.restores);
    EXPECT_EQ(given.file, "");
  }
  EXPECT_EQ(give({"-R", "backup", "-v"}).file, "backup");
  EXPECT_EQ(give({"-v", "-R/a/backup"}).file, "/a/backup");
}

TEST(Options, WhatMayStandBehindTheLetter) {
  EXPECT_EQ(give({"-Fgpu"}).feature, "gpu");
  EXPECT_EQ(give({"-F", "-v"}).feature, "");
}

TEST(Options, WhatMeansNothingIsSaidAndPassedOver) {
  const Given given = give({"-i", "-v"});
  EXPECT_EQ(given.status, std::nullopt);
  EXPECT_EQ(given.err, "flurmxd: -i: not needed here: nothing is ignored\n");
  EXPECT_EQ(given.manner.verbose, 1);
  const Given bad = give({"-n", "much"});
  EXPECT_EQ(bad.status, std::nullopt);
  EXPECT_NE(bad.err.find("-n much: not a valid number"), std::string::npos);
}

TEST(Options, EndsAtOnce) {
  EXPECT_EQ(give({"-V"}).out, "flurm 1.2.3\n");
  EXPECT_EQ(give({"--version"}).out, "flurm 1.2.3 (commit abc)\n");
  EXPECT_EQ(give({"--version", "-x"}).status, 0);
  const Given help = give({"--help"});
  EXPECT_EQ(help.status, 0);
  EXPECT_EQ(help.out.substr(0, 15), "Usage: flurmxd\n");
  EXPECT_NE(help.out.find("\n  -R [FILE]   "), std::string::npos);
  EXPECT_NE(help.out.find("\n  -F[FEATURE]  "), std::string::npos);
  EXPECT_TRUE(help.out.ends_with("Read the manual.\n"));
  EXPECT_EQ(give({"-x"}).status, 1);
  const Given more = give({"-v", "what"});
  EXPECT_EQ(more.status, 1);
  EXPECT_NE(more.err.find("unexpected argument 'what'"), std::string::npos);
}

}  // namespace
}  // namespace flurm::daemon
