// conf/support.cpp — see support.hpp.
#include "conf/support.hpp"

#include <algorithm>
#include <cctype>
#include <map>
#include <numeric>
#include <set>

#include "conf/yaml.hpp"

namespace flurm::conf {
namespace {

/// Their section of the table has the other keys of their lines, not options.
bool begins_record(std::string_view key) {
  constexpr std::string_view kKeys[] = {"NodeName", "PartitionName", "NodeSet", "DownNodes", "PowerAction"};
  return std::ranges::count(kKeys, key) != 0;
}

/// "switch/none" and "none" name the same plugin.
std::string_view without_plugin_type(std::string_view name) {
  return name.starts_with('/') ? name : name.substr(name.find('/') + 1);
}

class SettingCollector {
 public:
  explicit SettingCollector(std::string_view kind) : kind_(kind) {}

  void add_line(const Line& line) {
    line_ = &line;
    const Setting* first = find_setting(kind_, "", line.pairs.front().key);
    const bool is_record = first && begins_record(first->name) && has_options(kind_, first->name);
    add_pair("", line.pairs.front());
    if (!first) return;
    for (const Pair& pair : std::span(line.pairs).subspan(1))
      add_pair(is_record ? std::string_view(first->name) : std::string_view(), pair);
  }

  std::vector<UsedSetting> take() { return std::move(used_); }

 private:
  void add_pair(std::string_view within, const Pair& pair) {
    const Setting* key = find_setting(kind_, within, pair.key);
    if (pair.value.empty() && key) return;
    if (key && !key->harmless.empty() && same_word(without_plugin_type(pair.value), key->harmless)) return;
    add(within, pair.key);
    if (!key || key->state > Setting::State::not_needed || !within.empty() || begins_record(key->name) ||
        !has_options(kind_, key->name))
      return;
    std::string_view options = pair.value;
    if (key->name == "AuthInfo" && options.starts_with('/') && !options.contains('=')) options = "socket";
    if (key->name == "MCSParameters") options = options.substr(0, options.find(':'));  // group names follow
    for (const std::string_view option : split_list(options))
      add(key->name, without_plugin_type(option.substr(0, option.find('='))));
  }

  void add(std::string_view within, std::string_view name) {
    constexpr std::size_t kShownNameMax = 64;
    name = name.substr(0, kShownNameMax);
    if (used_.size() == kDiagnosticsMax || !seen_.emplace(within, lower(name)).second) return;
    const Setting* exact = find_setting(kind_, within, name);
    const Setting* row = exact ? exact : find_setting(kind_, within, "*");
    used_.push_back({row ? *row : Setting{.file = kind_, .within = within}, line_});
    if (!exact) used_.back().setting.name = name;
  }

  std::string_view kind_;
  const Line* line_ = nullptr;
  std::vector<UsedSetting> used_;
  std::set<std::pair<std::string_view, std::string>> seen_;
};

std::size_t edit_distance(std::string_view a, std::string_view b) {
  std::vector<std::size_t> row(b.size() + 1);
  std::iota(row.begin(), row.end(), std::size_t{0});
  for (std::size_t i = 1; i <= a.size(); ++i) {
    std::size_t diagonal = std::exchange(row[0], i);
    for (std::size_t j = 1; j <= b.size(); ++j) {
      const std::size_t replaced = diagonal + (lower_letter(a[i - 1]) == lower_letter(b[j - 1]) ? 0 : 1);
      diagonal = std::exchange(row[j], std::min({row[j] + 1, row[j - 1] + 1, replaced}));
    }
  }
  return row.back();
}

/// What the site probably meant; empty if nothing known is close.
std::string suggestion_for(const Setting& unknown) {
  if (unknown.file == "slurm.conf" && find_setting("flurm.conf", "", unknown.name)) return "; it belongs in flurm.conf";
  std::string best, elsewhere;
  std::size_t least = 3;
  for (const Setting& row : all_settings()) {
    const std::size_t a = row.name.size(), b = unknown.name.size();
    if (row.file != unknown.file || std::max(a, b) - std::min(a, b) >= least) continue;
    if (row.within != unknown.within) {
      if (row.state == Setting::State::supported && elsewhere.empty() && same_word(row.name, unknown.name))
        elsewhere = row.within.empty() ? "; it needs a line of its own" : fmt::format("; it belongs to {}", row.within);
    } else if (const std::size_t distance = edit_distance(unknown.name, row.name); distance < least) {
      least = distance;
      best = fmt::format("; did you mean {}?", row.name);
    }
  }
  return best.empty() ? elsewhere : best;
}

/// Slurm's clients read slurm.conf too. So it may have the keys of a later Slurm, and options that Slurm has dropped
/// and ignores. A name that resembles nothing known is taken for one of those.
bool may_be_slurms(const Setting& unknown, const std::string& suggestion) {
  const auto is_plain = [](unsigned char c) { return std::isalnum(c) != 0 || c == '_'; };
  const bool is_number = !unknown.name.empty() && unknown.name.front() <= '9';  // as in max_array_tasks=1,000
  if (!suggestion.empty() || is_number || !std::ranges::all_of(unknown.name, is_plain) ||
      unknown.within.ends_with("Type") || unknown.within.ends_with("Types"))
    return false;
  return unknown.file == "slurm.conf" || (unknown.file == "slurmdbd.conf" && !unknown.within.empty() &&
                                          find_setting("slurm.conf", unknown.within, unknown.name));
}

void report_setting(const Setting& setting, const Report& report) {
  const bool is_option = !setting.within.empty() && !begins_record(setting.within);
  const std::string_view key = is_option ? setting.within : setting.name;
  const std::string subject = is_option ? setting.name + " " : "";
  const std::string waiver = setting.within.empty() ? setting.name : fmt::format("{}:{}", setting.within, setting.name);
  const std::string message = fmt::format("{}is {}", subject, setting.verdict());
  if (setting.state == Setting::State::critical) return report.critical(key, message, waiver);
  if (setting.state != Setting::State::unknown) return report.warning(key, message);
  const auto is_refusal = [&](const Diagnostic& each) {
    return each.severity == Severity::error && each.waiver.empty() && each.line == report.line &&
           each.file == report.file && same_word(each.key, key);
  };
  if (std::ranges::any_of(report.out, is_refusal)) return;
  const std::string suggestion = suggestion_for(setting);
  if (setting.within == "DebugFlags" || may_be_slurms(setting, suggestion))
    report.warning(key, message + suggestion);
  else
    report.critical(key, fmt::format("{}is unknown{}", subject, suggestion),
                    suggestion.contains(" belongs ") ? "" : waiver);
}

/// NodeName="n1 BasePath=/a" names two nodes, and sets no path.
void report_quoted_keys(std::string_view kind, const Line& line, std::vector<Diagnostic>& out) {
  for (const Pair& pair : line.pairs) {
    const std::size_t space = pair.value.find(' '), equals = pair.value.find('=', space);
    if (equals == std::string::npos) continue;
    const std::string word = pair.value.substr(space + 1, equals - space - 1);
    if (find_setting(kind, "", word) && !same_word(pair.key, "Reason"))
      Report{out, line.file, line.number}.critical(
          pair.key, fmt::format("{}= is inside the quotes, so it is part of this value", word));
  }
}

/// People expect a second line with such a key to add to the first, which it replaces.
constexpr std::string_view kListsOfRules =
    "AccountingStorageEnforce,AccountingStorageTRES,AccountingStoreFlags,CliFilterPlugins,DenyAccounts,DenyQos,"
    "JobSubmitPlugins,PrivateData,PrologFlags,TaskPlugin";

/// An included file may replace a value on purpose.
void report_replaced_rules(std::span<const Line> lines, std::vector<Diagnostic>& out) {
  std::map<std::string, std::string_view> values;  // by key, and by file or record
  for (const Line& line : lines)
    for (const Pair& pair : line.pairs) {
      if (!has_option(kListsOfRules, pair.key)) continue;
      const int record = &pair == &line.pairs.front() ? 0 : line.number;
      const std::string_view before =
          std::exchange(values[fmt::format("{} {} {}", lower(pair.key), record, line.file)], pair.value);
      std::set<std::string> kept{"0", "no"};
      for (const std::string_view item : split_list(pair.value)) kept.insert(lower(item));
      const auto items = split_list(before);
      const auto lost = std::ranges::find_if(
          items, [&](std::string_view item) { return !kept.contains(lower(item)) && !lower(item).ends_with("none"); });
      if (lost != items.end() && !kept.contains("all"))
        Report{out, line.file, line.number}.critical(
            pair.key, fmt::format("is set more than once, so '{:.64}' is lost; write one list", *lost));
    }
}

/// The items of a list, and the names of their members.
std::string yaml_options(const Yaml& value) {
  std::string options = value.text;
  for (const Yaml& item : value.items) {
    options += "," + item.text;
    for (const Yaml::Member& member : item.members) options += "," + member.name;
  }
  return options;
}

/// A line for each member, at any depth.
void add_yaml_lines(std::string_view kind, const std::string& path, const Yaml& yaml, std::vector<Line>& lines) {
  for (const Yaml& item : yaml.items) add_yaml_lines(kind, path, item, lines);
  for (const auto& [name, value] : yaml.members) {
    const bool is_leaf = has_options(kind, name) || value.kind < Yaml::Kind::list;
    lines.push_back({path, value.line, {{name, is_leaf ? yaml_options(value) : "{}"}}});
    if (!is_leaf && find_setting(kind, "", name)) add_yaml_lines(kind, path, value, lines);
  }
}

const std::set<std::string_view>& companion_kinds() {
  static const std::set<std::string_view> kKinds = [] {
    std::set<std::string_view> kinds;
    for (const Setting& row : all_settings())
      if (row.file != "slurm.conf" && row.file != "slurmdbd.conf" && row.file != "flurm.conf") kinds.insert(row.file);
    return kinds;
  }();
  return kKinds;
}

}  // namespace

std::vector<UsedSetting> settings_in(std::string_view kind, std::span<const Line> lines) {
  SettingCollector collector(kind);
  for (const Line& line : lines) collector.add_line(line);
  return collector.take();
}

void check_support(std::string_view kind, std::span<const Line> lines, std::vector<Diagnostic>& out) {
  for (const auto& [setting, line] : settings_in(kind, lines))
    if (setting.state > Setting::State::not_needed) report_setting(setting, {out, line->file, line->number});
  for (const Line& line : lines) report_quoted_keys(kind, line, out);
  report_replaced_rules(lines, out);
}

void check_file_support(std::string_view kind, const std::string& path, const IncludeText& read,
                        std::vector<Diagnostic>& out) {
  const Result<std::string> text = read(path);
  if (!text) return;
  std::vector<Diagnostic> syntax;
  std::vector<Line> lines;
  if (kind.ends_with(".yaml"))
    add_yaml_lines(kind, path, parse_yaml(*text).value_or(Yaml()), lines);
  else
    lines = read_lines(*text, path, read, syntax).lines;
  check_support(kind, lines, out);
}

bool is_companion(std::string_view kind) { return companion_kinds().contains(kind); }

}  // namespace flurm::conf
