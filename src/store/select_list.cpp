// store/select_list.cpp — see select_list.hpp.
#include "store/select_list.hpp"

#include <algorithm>
#include <charconv>
#include <string_view>
#include <utility>

#include "fmt/format.h"

namespace flurm::store {
namespace {

constexpr char kBetween = 0x1f;  // ASCII's unit separator

/// These read the first value of `text`, and give its length; npos where it is not of that kind.
std::size_t read(std::string_view text, std::string& into) {
  if (text.starts_with(kBetween))  // as most are
    into.clear();
  else
    into = text.substr(0, text.find(kBetween));
  return into.size();
}

template <class Number>
std::size_t read(std::string_view text, Number& into) {
  const auto [end, error] = std::from_chars(text.begin(), text.end(), into);
  if (error != std::errc{} || (end != text.end() && *end != kBetween)) return std::string_view::npos;
  return static_cast<std::size_t>(end - text.begin());
}

}  // namespace

std::string Search::text(const std::string& columns) const {
  std::string sql;
  for (const std::string& each : conditions)
    sql += fmt::format("{}SELECT {} FROM {}{}{}", sql.empty() ? "" : " UNION ALL ", columns, table,
                       each.empty() ? "" : " WHERE ", each);
  return sql;
}

std::string as_one_text(Place::Kind kind, const std::vector<const char*>& columns) {
  const bool sqlite = kind == Place::Kind::sqlite;
  const std::string_view between = sqlite ? " || ' ' || " : ", ";
  std::string list;
  for (const char* each : columns) list.append(list.empty() ? "" : between).append(each);
  return sqlite ? list : "CONCAT_WS(' ', " + list + ")";
}

std::int64_t Numbers::take() {
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(rest_.begin(), rest_.end(), number);
  if (error != std::errc{}) throw DatabaseError("a row lacks one of its numbers: " + std::string(whole_));
  rest_.remove_prefix(std::min(rest_.size(), static_cast<std::size_t>(end - rest_.begin()) + 1));
  return number;
}

SelectList::SelectList(const std::vector<const char*>& names, Row example) : example_(std::move(example)) {
  for (const char* name : names) plain_.append(plain_.empty() ? "" : ", ").append(name);
  joined_ = fmt::format("CONCAT_WS(_utf8mb4 x'{:02x}', {})", int{kBetween}, plain_);
}

bool SelectList::split(const Value& joined, Row& row) const {
  const auto* text = std::get_if<std::string>(&joined);
  if (!text) return false;
  if (row.empty()) row = example_;
  std::size_t at = 0;
  for (Value& value : row) {
    if (at > text->size()) return false;
    const std::string_view rest = std::string_view(*text).substr(at);
    const std::size_t length = std::visit([&](auto& into) { return read(rest, into); }, value);
    if (length == std::string_view::npos) return false;
    at += length + 1;
  }
  return at > text->size();
}

}  // namespace flurm::store
