// noded/monitor/step_outputs_test.cpp — what a node remembers of the output of a job's steps.
#include "noded/monitor/step_outputs.hpp"

#include <gtest/gtest.h>

#include <string>

namespace flurm::noded {
namespace {

exec::StepOutput writing_to(const std::string& path) { return {.forwarded_at_ms = 0, .files = {path}}; }

TEST(StepOutputs, a_file_counts_when_its_size_has_changed) {
  StepOutputs outputs;
  EXPECT_FALSE(outputs.note_sizes({{"a", 0}, {"b", 0}}, 10));
  EXPECT_TRUE(outputs.note_sizes({{"a", 0}, {"b", 7}}, 20));
  EXPECT_FALSE(outputs.note_sizes({{"a", 0}, {"b", 7}}, 30));
  EXPECT_EQ(outputs.last_ms(), 20U);
  outputs.note_running({.forwarded_at_ms = 25, .files = {}}, 40);
  outputs.note_running({.forwarded_at_ms = 5, .files = {}}, 40);
  EXPECT_EQ(outputs.last_ms(), 25U);
}

TEST(StepOutputs, an_ended_step_counts_unless_it_is_known_to_have_been_silent) {
  StepOutputs outputs;
  outputs.note_end(writing_to("a"), 10);
  EXPECT_FALSE(outputs.note_ended_file("a", 0, 20));
  EXPECT_TRUE(outputs.ended_files().empty());
  outputs.note_end(writing_to("a"), 30);
  EXPECT_EQ(outputs.last_ms(), 0U);
  outputs.note_running(writing_to("a"), 40);
  EXPECT_EQ(outputs.last_ms(), 40U) << "overwritten";
  outputs.note_end(writing_to("a"), 50);
  EXPECT_TRUE(outputs.note_ended_file("a", std::nullopt, 60)) << "deleted";
  outputs.note_end(std::nullopt, 70);
  EXPECT_EQ(outputs.last_ms(), 70U) << "a step daemon of an older release";
}

TEST(StepOutputs, the_files_of_ended_steps_are_bounded) {
  for (const std::string& prefix : {std::string(), std::string(4000, 'x')}) {
    StepOutputs outputs;
    for (std::size_t i = 0; i <= StepOutputs::kEndedFilesMax; ++i)
      outputs.note_end(writing_to(prefix + std::to_string(i)), 10);
    EXPECT_EQ(outputs.ended_files().size(), prefix.empty() ? StepOutputs::kEndedFilesMax : 32);
    EXPECT_EQ(outputs.last_ms(), 10U);
  }
}

}  // namespace
}  // namespace flurm::noded
