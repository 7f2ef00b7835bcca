// conf/support_table.cpp — see support_table.hpp.
#include "conf/support_table.hpp"

#include <algorithm>
#include <map>
#include <tuple>
#include <vector>

#include "conf/lines.hpp"

namespace flurm::conf {
namespace {

struct SupportTable {
  std::vector<Setting> rows;
  std::map<std::tuple<std::string_view, std::string_view, std::string>, std::size_t> index;
};

/// test_support_table.py checks the syntax.
SupportTable parse_support_table(std::string_view text) {
  constexpr std::string_view kStates[] = {"supported", "not-needed", "missing", "critical"};
  SupportTable table;
  std::vector<std::string_view> section(2);
  for (const std::string_view line : split_list(text, "\n")) {
    if (line.starts_with('#')) continue;
    if (line.starts_with('[')) {
      section = split_list(line, "[ ]");
      section.resize(2);
      continue;
    }
    std::vector<std::string_view> cells = split_list(line, "\t");
    cells.resize(4);
    table.index[{section[0], section[1], lower(cells[0])}] = table.rows.size();
    table.rows.push_back(
        {.file = section[0],
         .within = section[1],
         .name = std::string(cells[0]),
         .state = static_cast<Setting::State>(std::ranges::find(kStates, cells[1]) - std::begin(kStates)),
         .detail = cells[2] == "-" ? std::string_view() : cells[2],
         .harmless = cells[3]});
  }
  return table;
}

const SupportTable& support_table() {
  static const SupportTable kTable = parse_support_table(support_table_text());
  return kTable;
}

}  // namespace

std::string Setting::verdict() const {
  switch (state) {
    case State::supported:
      return "supported";
    case State::not_needed:
      return fmt::format("not needed, because {}", detail);
    case State::unknown:
      return "ignored (unknown to this release of FLURM)";
    case State::missing:
    case State::critical:
      break;
  }
  return detail.empty() ? "not implemented" : fmt::format("not implemented: {}", detail);
}

std::span<const Setting> all_settings() { return support_table().rows; }

const Setting* find_setting(std::string_view file, std::string_view within, std::string_view name) {
  const SupportTable& table = support_table();
  const auto found = table.index.find({file, within, lower(name)});
  if (found == table.index.end()) return nullptr;
  const Setting& row = table.rows[found->second];
  return file.ends_with(".yaml") && row.name != name ? nullptr : &row;
}

bool has_options(std::string_view file, std::string_view key) {
  const auto& index = support_table().index;
  const auto first = index.lower_bound({file, key, ""});
  return !key.empty() && first != index.end() && std::get<0>(first->first) == file && std::get<1>(first->first) == key;
}

}  // namespace flurm::conf
