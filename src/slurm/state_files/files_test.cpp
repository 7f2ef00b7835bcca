// state_files/files_test.cpp — against files that Slurm's daemons wrote (tests/data/slurm-state).
#include "state_files/files.hpp"
#include <gtest/gtest.h>
#include <algorithm>
#include <filesystem>
#include <fstream>
#include "state_files/plain_files.hpp"

namespace flurm::slurmstate {
namespace {

std::string content_of(const std::filesystem::path& path) {
  std::ifstream file(path);
  return {std::istreambuf_iterator<char>(file), {}};
}

template <class File>
void expect_same_again(const std::string& bytes) {
  const auto file = read<File>(bytes);
  ASSERT_TRUE(file) << file.error().text;
  const std::string again = write(*file);
  EXPECT_TRUE(again == bytes) << File::name << " at " << std::ranges::mismatch(again, bytes).in1 - again.begin();
  const auto longer = read<File>(bytes + '\0');
  ASSERT_FALSE(longer) << File::name;
  EXPECT_TRUE(longer.error().text.starts_with(File::name) && longer.error().text.contains("at byte"));
  EXPECT_FALSE(read<File>(bytes.substr(0, bytes.size() - 1))) << File::name;
}

struct Samples : testing::TestWithParam<const char*> {
  std::filesystem::path folder = std::filesystem::path(FLURM_SAMPLES) / GetParam();
};
INSTANTIATE_TEST_SUITE_P(Releases, Samples, testing::Values("22.05.8", "24.11.5", "26.05.5"));

TEST_P(Samples, AreWrittenAsTheyWereRead) {
  for_each_file([&]<class File>(const File&) { expect_same_again<File>(content_of(folder / File::name)); });
  const std::string unsent = content_of(folder / Unsent::name);
  EXPECT_EQ(write_unsent(read_unsent(unsent).value()), unsent);
  for (const auto& entry : std::filesystem::recursive_directory_iterator(folder)) {
    if (entry.path().filename() != "environment") continue;
    EXPECT_EQ(write_environment(read_environment("", content_of(entry)).value()), content_of(entry));
  }
}

TEST_P(Samples, AlsoInTheFormsOfOtherReleases) {
  for (const std::uint16_t protocol : wire::kVersions) {
    SCOPED_TRACE(wire::release_name(protocol));
    const auto check = [&]<class... File>(const File&...) {
      (expect_same_again<File>(content_of(folder / "converted" / wire::release_name(protocol) / File::name)), ...);
    };
    check(JobFile{}, NodeFile{}, PartitionFile{}, ReservationFile{}, BooksFile{});  // the others have one form
  }
}

TEST(Files, OfAnUnknownReleaseAreRefused) {
  JobFile file;
  file.protocol = wire::kNewestVersion + 0x100;
  EXPECT_FALSE(read<JobFile>(write(file)));
}

TEST(PlainFiles, AByteLeftOverIsAnError) {
  EXPECT_EQ(read_environment("env", write_environment({"A=1"}) + "x").error().text,
            "env: at byte 8: 1 bytes left over");
  EXPECT_EQ(read_unsent(write_unsent({wire::v22_05, {"ab"}}) + "x").error().text,
            "dbd.messages: at byte 30: truncated or malformed record");
}

}  // namespace

}  // namespace flurm::slurmstate
