// cli/rerun.cpp — see rerun.hpp.
#include "cli/rerun.hpp"

#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <string_view>
#include <utility>
#include <vector>

#include "base/utf8.hpp"
#include "base/words.hpp"
#include "cli/confirmation.hpp"
#include "cli/local_sbatch.hpp"
#include "cli/submit_line.hpp"
#include "conf/script_header.hpp"
#include "fmt/ranges.h"
#include "wire/token.hpp"

namespace flurm::cli {
namespace {

/// Accounting ends each variable with a line break, which a value can have too.
std::vector<std::string> stored_variables(std::string_view text) {
  const auto begins_variable = [](std::string_view line) {
    const std::string_view name = line.substr(0, line.find('='));
    const auto is_of_name = [](char each) {
      return std::isalnum(static_cast<unsigned char>(each)) != 0 || std::string_view("_%.-").contains(each);
    };
    return !name.empty() && name != line && std::ranges::all_of(name, is_of_name);
  };
  std::vector<std::string> variables;
  for (const std::string_view line : split(text, '\n')) {
    if (begins_variable(line))
      variables.emplace_back(line);
    else if (!variables.empty())
      variables.back().append("\n").append(line);
  }
  return variables;
}

bool is_script_file(const std::string& path) {
  std::error_code error;
  std::string start(2, ' ');
  return std::filesystem::is_regular_file(path, error) && std::ifstream(path).read(start.data(), 2) && start == "#!";
}

/// Relative paths of the command line are relative to it.
Result<void> enter_submit_directory(const std::vector<std::string>& environment, const std::string& work_dir) {
  constexpr std::string_view kVariable = "SLURM_SUBMIT_DIR=";
  for (const std::string& each : environment)
    if (each.starts_with(kVariable) && chdir(each.substr(kVariable.size()).c_str()) == 0) return {};
  if (chdir(work_dir.c_str()) == 0) return {};
  return fail(Errc::io, "cannot enter the job's working directory {}", printable(work_dir));
}

bool has_variable(const std::vector<std::string>& environment, std::string_view start) {
  return std::ranges::any_of(environment, [&](const std::string& each) { return each.starts_with(start); });
}

/// With --export=NONE or a list, the variables that sbatch has read its options from are not stored.
bool is_whole_environment(const std::vector<std::string>& environment) {
  return has_variable(environment, has_variable(environment, "SLURM_EXPORT_ENV=") ? "SLURM_EXPORT_ENV=ALL" : "PATH=");
}

/// Later options override earlier ones, and those of the script.
std::vector<std::string> sbatch_arguments(const SubmitLine& line, Fields& job,
                                          const std::vector<std::string>& environment) {
  std::vector<std::string_view> dropped{"-W", "--wait", "-Q", "--quiet", "--export-file"};
  if (job["options"].contains("--mem")) dropped.insert(dropped.end(), {"--mem", "--mem-per-cpu"});
  std::vector<std::string> words;
  if (!job["account"].empty()) words.push_back("--account=" + job["account"]);
  if (!is_whole_environment(environment))
    for (const std::string_view each : split_names(job["recorded_options"], '\n')) words.emplace_back(each);
  // As for a job in the queue: the output may say why the last run failed.
  if (!conf::script_option(job["script"], "--open-mode") && !has_variable(environment, "SBATCH_OPEN_MODE="))
    words.emplace_back("--open-mode=append");
  for (const SubmitLine::Option& each : line.options)
    if (std::ranges::count(dropped, each.name) == 0) words.insert(words.end(), each.words.begin(), each.words.end());
  words.insert(words.end(), {"--hold", "--begin=now", "--job-name=" + job["name"], "--chdir=" + job["work_dir"]});
  if (job["keeps_dependency"] != "true") words.emplace_back("--dependency=");
  if (!job["array"].empty()) words.push_back("--array=" + job["array"]);
  for (const std::string_view each : split_names(job["options"], ' ')) words.emplace_back(each);
  if (!line.arguments.empty()) words.emplace_back("/dev/stdin");
  words.insert(words.end(), line.arguments.begin(), line.arguments.end());
  return words;
}

Result<void> confirm_words(const std::string& submit_line, const SubmitLine& line) {
  std::string options, arguments;
  for (const SubmitLine::Option& each : line.options) options += fmt::format(" '{}'", fmt::join(each.words, "' '"));
  for (const std::string& each : line.arguments) arguments += fmt::format(" '{}'", each);
  fmt::print(stderr,
             "Accounting stores the command without its quotes, so its words are a guess.\n  Stored:    {}\n"
             "  Options:  {}\n  Arguments:{}\n",
             printable(submit_line), printable(options), printable(arguments));
  return confirm("Submit the job with these words?");
}

/// Returns the ID of the new job, which is held.
Result<std::string> submit_again(const RerunCommand& command, const std::string& submission) {
  FLURM_TRY(Fields job, read_fields(submission));
  for (const char* name : {"script", "environment", "submit_line", "work_dir", "name", "account", "stdout", "stderr",
                           "recorded_options"}) {
    FLURM_TRY(job[name], wire::from_base64(job[name]));
  }
  const LocalSbatch sbatch(command.local_dir);
  const std::vector<std::string> environment = stored_variables(job["environment"]);
  FLURM_TRY_VOID(enter_submit_directory(environment, job["work_dir"]));
  FLURM_TRY(const SubmitLine line, parse_submit_line({job["submit_line"],
                                                      job["script"],
                                                      job["name"],
                                                      is_script_file,
                                                      {job["stdout"], job["stderr"], job["work_dir"]}}));
  if (!line.is_certain && !command.yes) FLURM_TRY_VOID(confirm_words(job["submit_line"], line));
  return sbatch.submit(sbatch_arguments(line, job, environment), job["script"], environment);
}

}  // namespace

Result<void> rerun_job(const RerunCommand& command) {
  constexpr std::size_t kResponseBytesMax = std::size_t{64} << 20;
  FLURM_TRY_VOID(check_job_name(command.job));
  FLURM_TRY(const Site site, find_site(command.local_dir));
  const std::string path = "/api/jobs/" + command.job + "/rerun";
  FLURM_TRY(std::string answer, order(site, path, command.options, kResponseBytesMax));
  FLURM_TRY(Fields fields, read_fields(answer));
  if (fields.contains("submission")) {
    Fields options = command.options;
    FLURM_TRY(options["replacement"], submit_again(command, fields["submission"]));
    auto replaced = order(site, path, options, kResponseBytesMax);
    if (!replaced)
      return fail(Errc::error, "{0}; the new job {1} was submitted and may still be held: 'scancel {1}' removes it",
                  replaced.error().text, options["replacement"]);
    answer = std::move(*replaced);
    FLURM_TRY(fields, read_fields(answer));
  }
  fmt::print("{}", command.json ? answer : fields["message"] + "\n");
  return {};
}

}  // namespace flurm::cli
