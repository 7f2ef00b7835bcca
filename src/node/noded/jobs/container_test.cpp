// noded/jobs/container_test.cpp — what becomes of a step's plan and of its bundle's config.json.
#include "noded/jobs/container.hpp"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>

#include "noded/testing/node_world.hpp"

namespace flurm::noded {
namespace {

class Container : public test::NodeWorld {
 protected:
  void SetUp() override {
    NodeWorld::SetUp();
    folder_ = setup_.settings.spool_directory;
    std::filesystem::create_directory(folder_ + "/bundle");
    bundle(R"({"root": {"path": "files"}, "process": {"terminal": true, "args": ["sh"], "env": ["A=1"]}})");
    plan_.key = {.job_id = 7, .step_id = 0};
    plan_.user = {.uid = geteuid(), .gid = getegid(), .gids = {}, .name = "u"};
    plan_.node_name = "n1";
    plan_.env = {"B=2"};
    plan_.tasks.emplace_back().argv = {"echo", "it's"};
    conf_.run = "run %n.%u.%j.%s.%t -b %b -r %r -- %@ 100%%";
  }
  void TearDown() override {
    run(node_->helpers.finished(7));
    NodeWorld::TearDown();
  }
  void bundle(const std::string& text) { std::ofstream(folder_ + "/bundle/config.json") << text; }
  nlohmann::json config() const { return nlohmann::json::parse(R"({"process":{)" + plan_.container->config_tail); }
  Result<void> put() {
    Result<exec::StepLaunch> done;
    run(put_into(&done));
    if (!done) return fail(done.error());
    plan_ = std::move(*done);
    return {};
  }
  io::Task<void> put_into(Result<exec::StepLaunch>* done) {
    auto putting = put_in_container(*node_, plan_, folder_ + "/bundle", conf_);
    *done = co_await putting;
  }

  std::string folder_;
  exec::StepLaunch plan_;
  conf::OciConf conf_;
};

TEST_F(Container, RunsWhatTheUserWantsWithTheStepsEnvironment) {
  plan_.tasks.push_back(plan_.tasks[0]);
  const auto done = put();
  ASSERT_TRUE(done) << done.error().text;
  const std::string directory = folder_ + "/oci-job7-0/task-1";
  EXPECT_EQ(plan_.tasks[1].container.directory.text(), directory);
  EXPECT_EQ(plan_.tasks[1].argv, (std::vector<std::string>{"/bin/sh", "-c",
                                                           "run n1.u.7.0.1 -b " + directory + " -r " + folder_ +
                                                               "/bundle/files -- 'echo' 'it'\"'\"'s' 100%"}));
  EXPECT_EQ(plan_.tasks[1].container.command, (std::vector<std::string>{"echo", "it's"}));
  EXPECT_EQ(plan_.env, (std::vector<std::string>{"B=2", "A=1"}));
  EXPECT_EQ(config()["process"], (nlohmann::json{{"terminal", false}}));
  EXPECT_EQ(config()["root"]["path"], folder_ + "/bundle/files");
}

TEST_F(Container, ABatchScriptIsShownInside) {
  plan_.key.step_id = kBatchStep;
  plan_.tasks[0].argv = {"/spool/slurm_script", "x"};
  ASSERT_TRUE(put());
  EXPECT_EQ(plan_.tasks[0].container.command, (std::vector<std::string>{"/tmp/slurm/startup", "x"}));
  EXPECT_EQ(config()["mounts"][0]["source"], "/spool/slurm_script");
}

TEST_F(Container, LiesWhereContainerPathSays) {
  conf_.container_path = folder_ + "/%u-%j.%s/";
  const std::string elsewhere = folder_ + "/u-7.0";
  ASSERT_TRUE(put());
  EXPECT_EQ(plan_.tasks[0].container.directory.text(), elsewhere + "/task-0");
  EXPECT_TRUE(std::filesystem::exists(elsewhere));
  EXPECT_EQ(std::filesystem::read_symlink(folder_ + "/oci-job7-0"), elsewhere);
  plan_.tasks[0].argv = {"echo"};
  EXPECT_TRUE(put()) << "after a run that left its own";
  std::filesystem::remove(folder_ + "/oci-job7-0");
  EXPECT_FALSE(put()) << "it is somebody else's";
  plan_.key.restart_count = 2;
  ASSERT_TRUE(put());
  EXPECT_EQ(plan_.tasks[0].container.directory.text(), elsewhere + "-run2/task-0");
}

TEST_F(Container, DoesNotReadWithoutEnd) {
  const auto refused = [&] {
    const auto done = put();
    return done ? "taken" : done.error().text;
  };
  bundle(std::string(1 << 20, '['));
  EXPECT_NE(refused().find("levels deep"), std::string::npos) << refused();
  std::filesystem::remove(folder_ + "/bundle/config.json");
  ASSERT_EQ(mkfifo((folder_ + "/bundle/config.json").c_str(), 0600), 0);
  EXPECT_NE(refused().find("not a regular file"), std::string::npos) << refused();
}

TEST_F(Container, RefusesWhatCannotBeRun) {
  for (const char* text : {"", "[]", "{", R"({"root": {}})", R"({"root": {"path": 3}})",
                           R"({"root": {"path": "x"}, "process": 3})", R"({"root": {"path": "x"}, "mounts": 3})"}) {
    bundle(text);
    plan_.key.step_id = kBatchStep;  // the one that needs mounts
    EXPECT_FALSE(put()) << text;
  }
  bundle(R"({"root": {"path": "x"}})");
  conf_.run = "run %z";
  EXPECT_FALSE(put());
  conf_.run = "run %@";
  plan_.arguments = {std::string(1 << 17, 'x')};
  EXPECT_FALSE(put());
}

}  // namespace
}  // namespace flurm::noded
