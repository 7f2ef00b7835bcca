// conf/script_header.cpp — see script_header.hpp.
#include "conf/script_header.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "conf/retry_options.hpp"

namespace flurm::conf {
namespace {

std::vector<std::string> sbatch_words(std::string_view script) {
  constexpr std::string_view kPrefix = "#SBATCH";
  std::vector<std::string> words;
  for (const std::string_view line : header_lines(script))
    if (line.starts_with(kPrefix))
      for (std::string& word : directive_words(line.substr(kPrefix.size())).value_or(std::vector<std::string>()))
        words.push_back(std::move(word));
  return words;
}

/// sbatch takes the beginning of a name, unless that is the name of another option.
bool names_option(std::string_view word, std::string_view name) {
  return word == name || (word.size() > 2 && word != "--mem" && name.starts_with(word));
}

}  // namespace

std::vector<std::string_view> header_lines(std::string_view script) {
  std::vector<std::string_view> lines;
  while (!script.empty()) {
    const std::string_view line = script.substr(0, script.find('\n'));
    script.remove_prefix(std::min(line.size() + 1, script.size()));
    if (const std::size_t first = line.find_first_not_of(" \t\r"); first != line.npos && line[first] != '#') break;
    lines.push_back(line);
  }
  return lines;
}

std::optional<std::string> script_option(std::string_view script, std::string_view name, std::string_view short_name) {
  const std::vector<std::string> words = sbatch_words(script);
  std::optional<std::string> value;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string_view word = words[i];
    const bool is_long = word.starts_with("--");
    const std::string_view given = word.substr(0, is_long ? word.find('=') : 2);
    if (is_long ? !names_option(given, name) : short_name.empty() || given != short_name) continue;
    if (given != word)
      value = word.substr(given.size() + (is_long ? 1 : 0));
    else if (i + 1 < words.size())
      value = words[++i];
  }
  return value;
}

}  // namespace flurm::conf
