// conf/script_header_test.cpp — options count only where sbatch reads them.
#include "conf/script_header.hpp"

#include <gtest/gtest.h>

namespace flurm::conf {
namespace {

std::optional<std::string> partition_in(const std::string& lines) {
  return script_option("#!/bin/sh\n" + lines, "--partition", "-p");
}

TEST(ScriptHeader, an_option_is_found_in_each_of_its_forms) {
  for (const char* words : {"--partition=a,b", "--partition a,b", "--part=a,b", "-p a,b", "-pa,b", "-N2 -p 'a,b' # c"})
    EXPECT_EQ(partition_in(std::string("#SBATCH ") + words + "\ntrue\n"), "a,b") << words;
  EXPECT_EQ(partition_in("#SBATCH -p a\n\n  # a comment\n#SBATCH -p b"), "b");
}

TEST(ScriptHeader, other_text_is_no_option) {
  for (const char* lines : {"# --partition=a\n", "##SBATCH -p a\n", "#SBATCH -N1 # -p a\n", "true\n#SBATCH -p a\n",
                            "srun --partition=a true\n", "#SBATCH --comment='-p a'\n"})
    EXPECT_EQ(partition_in(lines), std::nullopt) << lines;
  EXPECT_EQ(script_option("#!/bin/sh\n#SBATCH --mem=1G\n", "--mem-per-cpu"), std::nullopt);
}

}  // namespace
}  // namespace flurm::conf
