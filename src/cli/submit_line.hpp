// cli/submit_line.hpp — the words of an sbatch command, from the line that accounting has of it.
//
// sbatch joins its words with spaces and without quotes, so the line alone does not say where they end.
#pragma once
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"

namespace flurm::cli {

struct SubmitLine {
  struct Option {
    std::string name;                ///< such as "--mem" or "-p"
    std::vector<std::string> words;  ///< with its value
  };
  std::vector<Option> options;         ///< without --wrap, whose command is in the script
  std::vector<std::string> arguments;  ///< of the script
  bool is_certain = true;              ///< otherwise a word may have had a space in it
};

struct SubmittedJob {
  std::string_view line, script, name;
  std::function<bool(const std::string& path)> is_script;
  std::vector<std::string_view> paths{};  ///< of its output and its working directory
};

/// Errors: einval, if the command was not sbatch.
Result<SubmitLine> parse_submit_line(const SubmittedJob& job);

}  // namespace flurm::cli
