// store/select_list.cpp — see select_list.hpp.
#include "store/select_list.hpp"

#include <algorithm>
#include <charconv>
#include <string_view>
#include <utility>

namespace flurm::store {

std::string as_one_text(Place::Kind kind, const std::vector<const char*>& columns) {
  if (columns.empty()) return "''";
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
  std::vector<const char*> numbers;
  std::string others;
  for (std::size_t i = 0; i < names.size(); ++i) {
    plain_.append(i == 0 ? "" : ", ").append(names[i]);
    if (std::holds_alternative<std::int64_t>(example_[i]))
      numbers.push_back(names[i]);
    else
      others.append(", ").append(names[i]);
  }
  joined_ = as_one_text(Place::Kind::mysql, numbers) + others;
}

std::span<const Value> SelectList::by_names(Place::Kind kind, const Row& fetched, Row& spare) const {
  if (kind != Place::Kind::mysql) return fetched;
  Numbers numbers(std::get<std::string>(fetched.at(0)));
  spare.resize(example_.size());
  for (std::size_t i = 0, other = 1; i < example_.size(); ++i) {
    if (std::holds_alternative<std::int64_t>(example_[i]))
      spare[i] = numbers.next();
    else
      spare[i] = fetched.at(other++);
  }
  return spare;
}

}  // namespace flurm::store
