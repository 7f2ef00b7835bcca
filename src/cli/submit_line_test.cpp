// cli/submit_line_test.cpp — sbatch's words, from a line without quotes.
#include "cli/submit_line.hpp"

#include <gtest/gtest.h>

#include <string>

namespace flurm::cli {
namespace {

/// The words with | between them, the arguments after ||, and ? at the end if that is a guess.
std::string words_of(std::string_view line, std::string_view name = "job", std::string_view script = "#!/bin/sh\n") {
  const auto read =
      parse_submit_line({line, script, name, [](const std::string& path) { return path == "run.sh"; }, {"/a/b c.out"}});
  if (!read) return read.error().text;
  std::string text;
  for (const SubmitLine::Option& option : read->options)
    for (const std::string& word : option.words) text += word + "|";
  for (const std::string& word : read->arguments) text += "|" + word;
  return text + (read->is_certain ? "" : "?");
}

TEST(SubmitLine, options_end_at_the_script) {
  EXPECT_EQ(words_of("/usr/bin/sbatch -o run.sh --exclusive --mem 1G -HWpa run.sh -x"),
            "-o|run.sh|--exclusive|--mem|1G|-H|-W|-pa||-x");
  EXPECT_EQ(words_of("sbatch --exclu -k gone/job"), "--exclu|-k|");
  EXPECT_EQ(words_of("sbatch -t 5"), "-t|5|");
  EXPECT_EQ(words_of("sbatch"), "");
}

TEST(SubmitLine, the_record_settles_spaces_in_a_name_a_path_and_wrap) {
  EXPECT_EQ(words_of("sbatch -ob c.out"), "-ob c.out|");
  EXPECT_EQ(words_of("sbatch -J my job run.sh", "my job"), "-J|my job|");
  EXPECT_EQ(words_of("sbatch -J x -c3 run.sh", "x -c3"), "-J|x -c3|");
  EXPECT_EQ(words_of("sbatch --job-name=my job", "my job"), "--job-name=my job|");
  const std::string script = "#!/bin/sh\n# This script was created by sbatch --wrap.\n\necho -n a; $(b)\n";
  EXPECT_EQ(words_of("sbatch --wrap=echo -n a; $(b) -n2 --comment=x y", "wrap", script), "-n2|--comment=x y|");
  EXPECT_EQ(words_of("sbatch -n 2 --wrap echo -n a; $(b)", "wrap", script), "-n|2|");
}

TEST(SubmitLine, other_spaces_are_a_guess) {
  EXPECT_EQ(words_of("sbatch run.sh a b"), "|a|b?");
  EXPECT_EQ(words_of("sbatch --comment=a b run.sh"), "--comment=a b|?");
  EXPECT_EQ(words_of("sbatch --comment=x -c3 run.sh"), "--comment=x|-c3|?");
  EXPECT_EQ(words_of("sbatch --export=A=x -c3"), "--export=A=x|-c3|?");
  EXPECT_EQ(words_of("sbatch --export=NONE -c3"), "--export=NONE|-c3|");
  EXPECT_EQ(words_of("sbatch -p a deleted.sh data"), "-p|a||data?");
}

TEST(SubmitLine, only_sbatch_is_run) {
  EXPECT_EQ(words_of("rm -r x"), "the job was not submitted with sbatch");
  EXPECT_EQ(words_of(""), "the job was not submitted with sbatch");
}

}  // namespace
}  // namespace flurm::cli
