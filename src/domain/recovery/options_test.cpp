// recovery/options_test.cpp — #FLURM lines and variables, with the site's defaults and maxima.
#include "recovery/options.hpp"

#include "gtest/gtest.h"

namespace flurm::recovery {
namespace {

Result<conf::RetryOptions> read_script(const std::string& script, std::vector<std::string> environment = {}) {
  return options_of({.script = SharedText("#!/bin/sh\n" + script), .environment = std::move(environment)});
}

struct Site {
  conf::RetryRules rules;
  model::JobRequest request;
  bool may_requeue = true;

  Site(const std::vector<std::string>& defaults, const std::vector<std::string>& maxima) {
    for (const std::string& each : defaults) rules.defaults.push_back(conf::parse_retry_default(each).value());
    for (const std::string& each : maxima) rules.maxima.push_back(conf::parse_retry_maximum(each).value());
  }
  /// The warning or the error.
  std::string submit(const std::string& options, Scope scope = {"gpu", "normal"}) {
    request = {};
    const auto done = apply_options(read_script("#FLURM " + options).value(), rules, scope, may_requeue, request);
    return done ? *done : "error: " + done.error().text;
  }
};

TEST(Directives, have_the_syntax_of_sbatch) {
  const auto options = read_script(
      "# a comment\n\n#SBATCH -N2\n#FLURM --retry 3 --retry-on=node,OOM  # why\r\n"
      "#FLURM\t--retry-mem=2x --retry-time=1.5x\n #FLURM --stall-timeout=10:00 --stall-file='a #b'\n"
      "# FLURM --retry=9\n##FLURM --retry=9\n#FLURMish\ntrue\n#FLURM --no-such-option\n");
  ASSERT_TRUE(options) << options.error().text;
  EXPECT_EQ(*options, (conf::RetryOptions{3, model::retry_on::node | model::retry_on::oom, 200, 150, 600, "a #b"}));
}

TEST(Directives, a_hash_inside_a_word_begins_no_comment) {
  EXPECT_EQ(read_script("#FLURM --stall-file=run#1.log #why").value().stall_file, "run#1.log");
}

TEST(Directives, a_line_that_would_be_dropped_is_an_error) {
  for (const char* script :
       {"set -e\n#FLURM --retry=3", "\u00a0#FLURM --retry=3", "\ufeff#FLURM --retry=3", "\u00a0\n#FLURM --retry=3",
        "# why\r#FLURM --retry=3\rtrue\r", "cat <<E\nit's\nE\necho 'a' # it's\n  #FLURM --stall-timeout=1"})
    EXPECT_FALSE(read_script(script)) << script;
}

TEST(Directives, of_a_quoted_script_are_not_the_jobs) {
  for (const char* script : {"sbatch <<-'E'\n#!/bin/sh\n#FLURM --retry=3\nE", "echo '#!/bin/sh\n#FLURM --retry=3\n'",
                             "echo '#FLURM --retry=3' >>job", "true\n##FLURM --retry=3"})
    EXPECT_TRUE(read_script(script).value().empty()) << script;
}

TEST(Directives, a_misspelt_line_is_an_error) {
  for (const char* line : {"#FLURM --retries=3",
                           "#FLURM retry=3",
                           "#FLURM--retry=3",
                           "#flurm --retry=3",
                           "#FLURM --retry",
                           "#FLURM --retry --retry-on=oom",
                           "#FLURM --retry=-1",
                           "#FLURM --retry=1001",
                           "#FLURM --retry=010",
                           "#FLURM --retry-on=nodes",
                           "#FLURM --retry-on=,",
                           "#FLURM --retry-mem=2",
                           "#FLURM --retry-mem=2G",
                           "#FLURM --retry-mem=0.5x",
                           "#FLURM --retry-mem=x",
                           "#FLURM --retry-time=1e9x",
                           "#FLURM --stall-timeout=10m",
                           "#FLURM --stall-file='a",
                           "#FLURM --stall-file=$HOME/log",
                           "#FLURM --stall-file=~/log",
                           "#FLURM --continue",
                           "#FLURM --continue=1001",
                           "#flurm --continue=1",
                           "#FLURM --retry-exit=0",
                           "#FLURM --retry-exit=256",
                           "#FLURM --retry-exit=1-9:2",
                           "#FLURM --retry-exit=TERM",
                           "#FLURM --retry-delay=30",
                           "#FLURM --retry-delay=8-0"}) {
    const auto options = read_script(line);
    ASSERT_FALSE(options) << line;
    EXPECT_TRUE(options.error().text.starts_with("#FLURM in line 2 of the script: ")) << options.error().text;
  }
}

TEST(Directives, for_continuing_and_exit_codes_need_what_they_act_on) {
  Site site({"--retry-on=node"}, {"--continue=5"});
  EXPECT_EQ(site.submit("--continue=6"), "error: the maximum is --continue=5");
  EXPECT_EQ(site.submit("--retry-delay=0:30"), "error: --retry-exit and --retry-delay need --retry");
  EXPECT_EQ(site.submit("--retry=1 --retry-on=oom --retry-exit=75"), "error: --retry-exit needs error in --retry-on");
  EXPECT_EQ(site.submit("--retry=1 --retry-exit=75"), "");
  EXPECT_EQ(site.request.retry_on, model::retry_on::node | model::retry_on::error);
  EXPECT_FALSE(conf::parse_retry_default("--continue=1"));
  EXPECT_FALSE(read_script("true\n#FLURM --continue=3"));
  EXPECT_FALSE(read_script("", {"FLURM_CONTINUES=3"}));
}

TEST(Directives, an_update_replaces_defaults_that_were_only_reported) {
  Site site({"mode=report --retry=3 --stall-timeout=1:00"}, {});
  site.submit("");
  change_options({.continuations = 2}, site.request);
  EXPECT_EQ(std::tuple(site.request.retry_count, site.request.stall_timeout_s, site.request.continue_count),
            std::tuple(0, 0U, 2));
  EXPECT_FALSE(site.request.recovery_only_reports);
}

TEST(Directives, errors_are_short_and_have_no_control_characters) {
  for (const std::size_t length : {4000U, 4'000'000U}) {
    const std::string text = read_script("#FLURM --retry=\x1b[2J" + std::string(length, 'x')).error().text;
    EXPECT_LT(text.size(), 1000U);
    EXPECT_FALSE(text.contains('\x1b'));
  }
}

TEST(Directives, variables_override_them) {
  const auto options =
      read_script("#FLURM --retry=3 --retry-mem=2x", {"FLURM_RETRY=0", "FLURM_RETRY_MEM=", "FLURM_X=1"});
  EXPECT_EQ(options.value(), (conf::RetryOptions{.count = 0, .memory_percent = 200}));
  EXPECT_FALSE(read_script("", {"FLURM_RETRY=many"}));
  EXPECT_FALSE(read_script("", {"FLURM_RETRY_MEMORY=2x"}));
}

TEST(Options, those_without_an_effect_are_errors) {
  Site site({}, {});
  for (const char* options : {"--retry-mem=2x", "--retry-on=node", "--stall-file=x",
                              "--retry=1 --retry-on=node --retry-mem=2x", "--retry=1 --retry-on=oom --retry-time=2x"})
    EXPECT_TRUE(site.submit(options).starts_with("error: ")) << options;
  EXPECT_EQ(site.submit(""), "");
  EXPECT_EQ(site.request, model::JobRequest());
}

TEST(Options, the_first_default_that_covers_the_job_counts) {
  Site site({"qos=debug mode=off", "partition=gpu --retry=2 --stall-timeout=5", "--retry=1"}, {});
  site.submit("");
  EXPECT_EQ(std::pair(site.request.retry_count, site.request.stall_timeout_s), std::pair(std::uint16_t{2}, 300U));
  site.submit("--retry=5 --stall-timeout=0");
  EXPECT_EQ(std::pair(site.request.retry_count, site.request.stall_timeout_s), std::pair(std::uint16_t{5}, 0U));
  site.submit("", {"cpu", "normal"});
  EXPECT_EQ(site.request.retry_count, 1);
  site.submit("", {"gpu", "debug"});
  EXPECT_EQ(site.request.retry_count, 0);
  site.may_requeue = false;
  site.submit("");
  EXPECT_EQ(site.request.retry_count, 0);
  site.submit("--retry=1");
  EXPECT_EQ(site.request.retry_count, 1);
}

TEST(Options, a_factor_adds_its_cause_to_those_of_the_site) {
  Site site({"partition=cpu,gpu --retry=2 --retry-on=node"}, {});
  EXPECT_EQ(site.submit("--retry-mem=2x"), "");
  EXPECT_EQ(site.request.retry_on, model::retry_on::node | model::retry_on::oom);
}

TEST(Options, reported_defaults_do_not_mix_with_those_of_the_job) {
  Site site({"mode=report --retry=2 --stall-timeout=5"}, {});
  site.submit("");
  EXPECT_TRUE(site.request.recovery_only_reports);
  site.submit("--retry=1");
  EXPECT_FALSE(site.request.recovery_only_reports);
  EXPECT_EQ(site.request.stall_timeout_s, 0U);
}

TEST(Options, every_maximum_that_covers_the_job_counts) {
  Site site({"--retry=9"}, {"partition=gpu --retry=2", "qos=low --retry-mem=1.5x", "mode=report --retry-time=2x"});
  EXPECT_EQ(site.submit("--retry=3", {"cpu,gpu", "normal"}), "error: the maximum in partition gpu is --retry=2");
  EXPECT_EQ(site.submit("--retry-mem=2x", {"gpu", "low"}), "error: the maximum with QOS low is --retry-mem=1.5x");
  EXPECT_EQ(site.submit("--retry-time=3x"), "the maximum is --retry-time=2x; it is not enforced");
  EXPECT_EQ(site.request.retry_time_percent, 300);
  EXPECT_EQ(site.request.retry_count, 2) << "a default is lowered";
}

}  // namespace
}  // namespace flurm::recovery
