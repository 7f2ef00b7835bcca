// cli/submit_line.cpp — see submit_line.hpp. Source of the options: sbatch(1) of Slurm 26.05.
#include "cli/submit_line.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "base/words.hpp"

namespace flurm::cli {
namespace {

/// Those that have no value, or only one after "=". sbatch also takes the beginning of a name.
bool takes_no_next_word(std::string_view name) {
  constexpr std::string_view kNames =
      "--consolidate-segments,--contiguous,--exclusive,--get-user-env,--hold,--ignore-pbs,--nice,--no-kill,"
      "--no-requeue,--oom-kill-step,--overcommit,--oversubscribe,--parsable,--propagate,--quiet,--reboot,--requeue,"
      "--resv-ports,--spread-job,--spread-segments,--stepmgr,--use-min-nodes,--verbose,--wait,--x11";
  return std::ranges::any_of(split_names(kNames), [&](std::string_view each) { return each.starts_with(name); });
}

/// Whether a word that looks like an option can be a part of its value, and the record cannot tell.
bool has_free_text(const SubmitLine::Option& option) {
  const auto is = [&](std::string_view name) { return option.name.starts_with("--") && name.starts_with(option.name); };
  const std::string& last = option.words.back();
  const bool sets_variable = std::ranges::count(last, '=') > (option.words.size() == 1 ? 1 : 0);
  return is("--comment") || is("--extra") || (is("--export") && sets_variable);
}

std::string_view base_name(std::string_view path) { return path.substr(path.rfind('/') + 1); }

/// None unless the script is that of --wrap.
std::optional<std::string> without_wrap(std::string_view line, std::string_view script) {
  const std::size_t blank_line = script.find("\n\n");
  if (blank_line == script.npos || !script.substr(0, blank_line).contains("sbatch --wrap")) return std::nullopt;
  std::string_view command = script.substr(blank_line + 2);
  if (command.ends_with('\n')) command.remove_suffix(1);
  for (const char* option : {" --wrap=", " --wrap "}) {
    const std::string words = option + std::string(command);
    if (const std::size_t at = line.find(words); at != line.npos) return std::string(line).erase(at, words.size());
  }
  return std::nullopt;
}

class SubmitLineReader {
 public:
  enum class Script : std::uint8_t {
    none,      ///< --wrap
    verified,  ///< the first word after the options that names a script
    first,     ///< the first word after the options
  };
  SubmitLineReader(const SubmittedJob& job, const std::vector<std::string>& words) : job_(job), words_(words) {}

  /// None if the words make no sense in this way.
  std::optional<SubmitLine> read(Script script) && {
    for (; at_ < words_.size(); ++at_) {
      const std::string& word = words_[at_];
      if (continues_known_value(word)) {
        line_.options.back().words.back() += " " + word;
      } else if (word.size() > 1 && word.starts_with('-')) {
        // A rerun's own options begin with --hold.
        has_option_after_text_ |= word != "--hold" && !line_.options.empty() && has_free_text(line_.options.back());
        word.starts_with("--") ? read_long_option(word) : read_letters(word);
      } else if (script == Script::first || (script == Script::verified && names_script(word))) {
        line_.arguments.assign(words_.begin() + static_cast<std::ptrdiff_t>(at_) + 1, words_.end());
        line_.is_certain = line_.is_certain && script == Script::verified && line_.arguments.size() < 2;
        return finished();
      } else if (has_value_) {
        line_.options.back().words.back() += " " + word;
        line_.is_certain = line_.is_certain && script == Script::none;
      } else {
        return std::nullopt;
      }
    }
    return line_.is_certain ? std::optional(finished()) : std::nullopt;
  }

 private:
  SubmitLine finished() {
    line_.is_certain = line_.is_certain && !has_option_after_text_;
    return std::move(line_);
  }

  void add(std::string name, const std::string& word, bool takes_next) {
    has_value_ = takes_next || word != name;
    SubmitLine::Option option{std::move(name), {word}};
    if (takes_next && at_ + 1 < words_.size()) option.words.push_back(words_[++at_]);
    line_.options.push_back(std::move(option));
  }

  void read_long_option(const std::string& word) {
    if (word != "--") add(word.substr(0, word.find('=')), word, !word.contains('=') && !takes_no_next_word(word));
  }

  /// "-HW", "-pdebug" or "-p debug".
  void read_letters(const std::string& word) {
    constexpr std::string_view kFlags = "HOQWsv";
    for (std::size_t i = 1; i < word.size(); ++i) {
      const std::string name{'-', word[i]};
      if (!kFlags.contains(word[i])) return add(name, "-" + word.substr(i), i + 1 == word.size() && name != "-k");
      add(name, name, false);
    }
  }

  /// The recorded path may be absolute where the option's was not.
  bool continues_known_value(const std::string& word) const {
    if (!has_value_) return false;
    const SubmitLine::Option& last = line_.options.back();
    const std::size_t skipped = last.words.size() > 1 ? 0 : last.name.size() + (last.name.starts_with("--") ? 1 : 0);
    const std::string longer = last.words.back().substr(skipped) + " " + word + " ";
    const auto has_it = [&](std::string_view known) { return (std::string(known) + " ").contains(longer); };
    return has_it(job_.name) || std::ranges::any_of(job_.paths, has_it);
  }

  bool names_script(const std::string& word) const {
    return word == "/dev/stdin" || base_name(word) == job_.name || job_.is_script(word);
  }

  const SubmittedJob& job_;
  const std::vector<std::string>& words_;
  std::size_t at_ = 1;
  bool has_value_ = false;  ///< of the last option
  bool has_option_after_text_ = false;
  SubmitLine line_;
};

}  // namespace

Result<SubmitLine> parse_submit_line(const SubmittedJob& job) {
  using enum SubmitLineReader::Script;
  const std::optional<std::string> unwrapped = without_wrap(job.line, job.script);
  const std::string text = unwrapped.value_or(std::string(job.line)) + " ";  // keeps an empty last word
  std::vector<std::string> words;
  for (const std::string_view each : split(text, ' ')) words.emplace_back(each);
  if (base_name(words.front()) != "sbatch") return fail(Errc::einval, "the job was not submitted with sbatch");
  auto line = SubmitLineReader(job, words).read(unwrapped ? none : verified);
  if (!line && !unwrapped) line = SubmitLineReader(job, words).read(first);
  if (!line) return fail(Errc::einval, "the job's submit line cannot be split into its words");
  return std::move(*line);
}

}  // namespace flurm::cli
