// exec/environment.cpp — see environment.hpp.
#include "exec/environment.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

namespace flurm::exec {
namespace {

inline bool is_named(std::string_view entry, std::string_view name) {
  return entry.size() > name.size() && entry[name.size()] == '=' && entry.starts_with(name);
}

/// Empty where there is no '='.
std::string_view name_of(std::string_view entry) {
  const auto equals = entry.find('=');
  return equals == std::string_view::npos ? std::string_view{} : entry.substr(0, equals);
}

}  // namespace

Environment::Environment(std::vector<std::string> entries) { merge(std::move(entries)); }

std::vector<std::string>::iterator Environment::find(std::string_view name) {
  return std::ranges::find_if(entries_, [&](const std::string& entry) { return is_named(entry, name); });
}

void Environment::set(std::string_view name, std::string_view value) {
  std::string entry;
  entry.reserve(name.size() + 1 + value.size());
  entry.append(name).append(1, '=').append(value);
  if (auto it = find(name); it != entries_.end()) {
    *it = std::move(entry);
  } else {
    entries_.push_back(std::move(entry));
  }
}

void Environment::set_default(std::string_view name, std::string_view value) {
  if (find(name) == entries_.end()) set(name, value);
}

void Environment::unset(std::string_view name) {
  if (auto it = find(name); it != entries_.end()) entries_.erase(it);
}

void Environment::unset_if(const std::function<bool(std::string_view)>& is_meant) {
  std::erase_if(entries_, [&](const std::string& entry) { return is_meant(name_of(entry)); });
}

void Environment::merge(std::vector<std::string> entries) {
  constexpr std::size_t kFew = 8;  // to look for each of them is quicker than to sort all
  const bool few = entries.size() <= kFew;
  if (entries_.empty()) entries_.reserve(entries.size());
  for (std::string& entry : entries) {
    const std::string_view name = name_of(entry);
    if (name.empty()) continue;
    if (const auto known = few ? find(name) : entries_.end(); known != entries_.end())
      *known = std::move(entry);
    else
      entries_.push_back(std::move(entry));
  }
  if (!few) drop_repeats();
}

/// A name keeps its first place and its last value. By sorting, since names can be chosen so that their hashes are alike.
void Environment::drop_repeats() {
  using Place = std::pair<std::string_view, std::size_t>;
  std::vector<Place> places;
  places.reserve(entries_.size());
  for (const std::string& entry : entries_) places.emplace_back(name_of(entry), places.size());
  std::ranges::sort(places, [](const Place& a, const Place& b) {  // mostly the lengths decide, and no text is read
    return a.first.size() != b.first.size() ? a.first.size() < b.first.size() : a < b;
  });
  for (auto first = places.begin(); first != places.end();) {
    const auto end = std::find_if(first + 1, places.end(), [&](const auto& each) { return each.first != first->first; });
    for (auto later = first + 1; later != end; ++later)
      entries_[first->second] = std::exchange(entries_[later->second], {});
    first = end;
  }
  std::erase(entries_, std::string());
}

void Environment::merge_harmless(const std::vector<std::string>& entries) {
  constexpr std::string_view kPrefix = "SPANK_";
  std::vector<std::string> harmless = entries;
  for (std::string& entry : harmless)
    if (!entry.starts_with(kPrefix)) entry.insert(0, kPrefix);
  merge(std::move(harmless));
}

std::optional<std::string_view> value_in(const std::vector<std::string>& entries, std::string_view name) {
  for (const std::string& entry : entries | std::views::reverse) {
    if (is_named(entry, name)) return std::string_view(entry).substr(name.size() + 1);
  }
  return std::nullopt;
}

std::vector<char*> Environment::pointers() {
  std::vector<char*> result;
  result.reserve(entries_.size() + 1);
  for (std::string& entry : entries_) result.push_back(entry.data());
  result.push_back(nullptr);
  return result;
}

}  // namespace flurm::exec
