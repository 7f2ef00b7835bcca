// Makes a program ignore one row of conf/support.tsv (tests/mutation/drop_settings.py).
//
// The row is "FILE KEY_OR_- NAME", in FLURM_DROPPED_SETTING or in the file dropped-setting beside the program, which
// also reaches daemons that get another environment.
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "conf/test_filters.hpp"

namespace flurm::conf {
namespace {

bool equal_words(std::string_view a, std::string_view b) {
  return std::ranges::equal(a, b, [](unsigned char x, unsigned char y) { return std::tolower(x) == std::tolower(y); });
}

struct DroppedRow {
  DroppedRow() {
    std::error_code ignored;
    std::ifstream beside(std::filesystem::read_symlink("/proc/self/exe", ignored).replace_filename("dropped-setting"));
    const char* variable = std::getenv("FLURM_DROPPED_SETTING");
    std::istringstream from_environment(variable ? variable : "");
    (beside ? static_cast<std::istream&>(beside) : from_environment) >> file >> within >> name;
    if (within == "-") within.clear();
    if (file == "flurm.conf") unset_variable();
  }

  /// FLURM_HTTP_PORT stands for HttpPort.
  void unset_variable() const {
    for (char** each = environ; *each != nullptr; ++each) {
      const std::string variable(*each, std::string_view(*each).find('='));
      std::string joined = variable;
      std::erase(joined, '_');
      if (equal_words(joined, "FLURM" + name)) return (void)unsetenv(variable.c_str());
    }
  }

  /// Sites give slurm.conf, and the files that it includes, any name.
  bool is_in(const std::string& path) const {
    const std::string base = std::filesystem::path(path).filename();
    const auto is_file = [&](const char* other) { return base == std::string(other) + ".conf"; };
    const auto others = {"slurmdbd", "flurm",   "gres",          "cgroup",       "topology",   "oci",
                         "mpi",      "helpers", "job_container", "burst_buffer", "acct_gather"};
    return file == "slurm.conf" ? std::ranges::none_of(others, is_file) : base == file;
  }

  /// A comma list without the option, which may have a value or a plugin's type.
  std::string without_option(const std::string& list) const {
    std::string rest;
    std::istringstream options(list);
    for (std::string option; std::getline(options, option, ',');) {
      const std::size_t end = option.find_first_of("=:");
      const std::string_view word = std::string_view(option).substr(0, end);
      if (!equal_words(word.substr(word.find('/') + 1), name)) rest += (rest.empty() ? "" : ",") + option;
    }
    return rest;
  }

  std::string file, within, name;
};

// NOLINTNEXTLINE(cert-err58-cpp): the environment must change before main() reads it
const DroppedRow kDropped;

}  // namespace

void filter_for_test(const std::string& file, std::vector<Line>& lines) {
  if (!kDropped.is_in(file)) return;
  for (Line& line : lines) {
    const std::string first = line.pairs.front().key;
    const bool is_record = equal_words(first, kDropped.within) && line.pairs.size() > 1 &&
                           (first.ends_with("ame") || equal_words(first, "NodeSet") ||
                            equal_words(first, "DownNodes") || equal_words(first, "PowerAction"));
    const bool begins_record = equal_words(first, kDropped.name) && kDropped.within.empty() && first.ends_with("ame");
    for (Pair& pair : line.pairs) {
      if (kDropped.within.empty() || is_record) {
        if (begins_record || equal_words(pair.key, kDropped.name)) pair.key.clear();
      } else if (equal_words(pair.key, kDropped.within)) {
        pair.value = kDropped.without_option(pair.value);
        if (pair.value.empty()) pair.key.clear();
      }
    }
    std::erase_if(line.pairs, [](const Pair& pair) { return pair.key.empty(); });
  }
  std::erase_if(lines, [](const Line& line) { return line.pairs.empty(); });
}

void filter_yaml_for_test(Yaml& document) {
  if (!kDropped.file.ends_with(".yaml")) return;
  if (kDropped.within.empty())
    std::erase_if(document.members, [](const Yaml::Member& member) { return member.name == kDropped.name; });
  for (auto& [name, value] : document.members) {
    if (name != kDropped.within) {
      filter_yaml_for_test(value);
      continue;
    }
    value.text = kDropped.without_option(value.text);
    std::erase_if(value.items, [](const Yaml& item) { return equal_words(item.text, kDropped.name); });
    for (Yaml& item : value.items)
      std::erase_if(item.members, [](const Yaml::Member& member) { return member.name == kDropped.name; });
  }
  for (Yaml& item : document.items) filter_yaml_for_test(item);
}

}  // namespace flurm::conf
