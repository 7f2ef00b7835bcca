// store/select_list.cpp — see select_list.hpp.
#include "store/select_list.hpp"

#include <algorithm>
#include <charconv>
#include <string_view>
#include <utility>

namespace flurm::store {

SelectList::SelectList(const std::vector<const char*>& names, Row example) : example_(std::move(example)) {
  std::string numbers;
  std::string others;
  for (std::size_t i = 0; i < names.size(); ++i) {
    plain_.append(i == 0 ? "" : ", ").append(names[i]);
    (std::holds_alternative<std::int64_t>(example_[i]) ? numbers : others).append(", ").append(names[i]);
  }
  joined_ = (numbers.empty() ? "''" : "CONCAT_WS(' '" + numbers + ")") + others;
}

std::span<const Value> SelectList::by_names(Place::Kind kind, const Row& fetched, Row& spare) const {
  if (kind != Place::Kind::mysql) return fetched;
  std::string_view numbers = std::get<std::string>(fetched.at(0));
  spare.resize(example_.size());
  for (std::size_t i = 0, other = 1; i < example_.size(); ++i) {
    if (!std::holds_alternative<std::int64_t>(example_[i])) {
      spare[i] = fetched.at(other++);
      continue;
    }
    const std::string_view word = numbers.substr(0, numbers.find(' '));
    numbers.remove_prefix(std::min(word.size() + 1, numbers.size()));
    std::int64_t number = 0;
    if (std::from_chars(word.begin(), word.end(), number).ec != std::errc{})
      throw DatabaseError("a row lacks one of its numbers: " + plain_);
    spare[i] = number;
  }
  return spare;
}

}  // namespace flurm::store
