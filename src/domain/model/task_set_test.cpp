// model/task_set_test.cpp — array texts as sbatch accepts and squeue prints them.
#include "model/task_set.hpp"

#include <random>

#include "fmt/format.h"
#include "gtest/gtest.h"

namespace flurm::model {
namespace {

TEST(TaskSet, reads_and_prints) {
  for (const char* text : {"0", "0-9", "1-9:2", "0-3,7,20-40:10", "5,7", "1,3,10-20"})
    EXPECT_EQ(TaskSet::parse(text, 1000)->text(), text);
  EXPECT_EQ(TaskSet::parse("3,1,2", 1000)->text(), "1-3");
  EXPECT_EQ(TaskSet::parse("0-9:20", 1000)->text(), "0");
  EXPECT_EQ(TaskSet::parse("0-9", 1000)->hex_mask(), "0x3FF");
}

TEST(TaskSet, a_mask_has_the_same_digits_for_ranges_and_for_single_tasks) {
  for (const auto& [tasks, mask] : {std::pair{"0-3", "0xF"},
                                    {"0-4", "0x1F"},
                                    {"1-16", "0x1FFFE"},
                                    {"4-15", "0xFFF0"},
                                    {"0-16:4", "0x11111"},
                                    {"2,5-18,20", "0x17FFE4"}})
    EXPECT_EQ(TaskSet::parse(tasks, 1000)->hex_mask(), mask) << tasks;
}

TEST(TaskSet, whole_ranges_give_the_same_sets_as_single_tasks) {
  std::mt19937 chance(1);
  const auto any_set = [&] {
    std::string text;
    for (auto parts = 1 + chance() % 3; parts != 0; --parts) {
      const auto first = chance() % 40, length = chance() % 20, step = 1 + chance() % 4;
      text += fmt::format("{}{}-{}:{}", text.empty() ? "" : ",", first, first + length, step);
    }
    TaskSet set = *TaskSet::parse(text, 100);
    for (auto erased = chance() % 4; erased != 0; --erased) set.erase(static_cast<std::uint32_t>(chance() % 60));
    return set;
  };
  for (int round = 0; round < 20'000; ++round) {
    TaskSet set = any_set();
    const TaskSet other = any_set();
    std::vector<std::uint32_t> all, both, left;
    for (std::uint32_t task = 0; task < 60; ++task)
      if (set.contains(task)) (other.contains(task) ? both : left).push_back(all.emplace_back(task));
    ASSERT_EQ(set.text(), TaskSet::from_sorted(all).text());
    ASSERT_EQ(set.common(other), TaskSet::from_sorted(both)) << set.text() << " and " << other.text();
    ASSERT_EQ(set.take(other), TaskSet::from_sorted(both));
    ASSERT_EQ(set, TaskSet::from_sorted(left));
  }
}

TEST(TaskSet, refuses) {
  for (const char* text : {"", "a", "1-", "2-1", "1-5:0", "1,,2", "1-3x", "1001", "-1", "99999999999"})
    EXPECT_EQ(TaskSet::parse(text, 1000).error().code, Errc::invalid_array) << text;
}

TEST(TaskSet, names_the_limit_only_if_it_is_exceeded) {
  EXPECT_EQ(TaskSet::parse("5-11", 10, " here").error().text, "invalid job array '5-11': the maximum task ID is 10 here");
  EXPECT_EQ(TaskSet::parse("2-1", 10, " here").error().text, "invalid job array '2-1'");
}

TEST(TaskSet, gives_tasks_away_one_by_one) {
  TaskSet set = *TaskSet::parse("0-99999", 100000);
  set.erase(0);
  set.erase(50000);
  EXPECT_EQ(set.count(), 99998u);
  EXPECT_FALSE(set.contains(50000));
  EXPECT_EQ(set.ranges().size(), 2u);
  EXPECT_EQ(set.take(*TaskSet::parse("1-3,50000", 100000)).text(), "1-3");
  EXPECT_EQ(set.first(), 4u);
}

TEST(TaskSet, knows_its_tasks_among_many_ranges) {
  TaskSet set = *TaskSet::parse("2-998:3", 1000);
  for (std::uint32_t task = 0; task <= 1000; task += 4) set.erase(task);
  for (std::uint32_t task = 0; task <= 1001; ++task)
    EXPECT_EQ(set.contains(task), task % 3 == 2 && task % 4 != 0 && task <= 998) << task;
  const TaskSet few = *TaskSet::parse("4-14", 1000);
  EXPECT_EQ(set.common(few).text(), "5,11,14");
  EXPECT_EQ(few.common(set), set.common(few));
}

}  // namespace
}  // namespace flurm::model
