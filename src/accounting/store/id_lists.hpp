// store/id_lists.hpp — statements about many ids, in parts that every database serves from an index.
#pragma once
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

#include "store/session.hpp"

namespace flurm::store {

inline std::string placeholders(std::size_t n) {
  std::string text;
  for (std::size_t i = 0; i < n; ++i) text += i ? ", ?" : "?";
  return text;
}

/// For 200 and more MariaDB does not look into the index but at its statistics, and where these are from a time when
/// the table was small, it reads all of it.
inline constexpr std::size_t kIdsMax = 199;

/// The longest list in a statement. SQLite may take no more than 32 766 values, and a question for jobs has its
/// conditions six times.
inline constexpr std::size_t kValuesMax = 3000;

/// The last id of a longer list is repeated up to a round number: a statement is prepared once for each length.
inline constexpr std::size_t kIdsRound = 16;

template <class Ids, class Ask>
void in_parts(const Ids& ids, const Ask& ask) {
  for (std::size_t at = 0; at < ids.size(); at += kIdsMax) {
    Row part;
    for (const auto id : ids.subspan(at, std::min(kIdsMax, ids.size() - at)))
      part.emplace_back(static_cast<std::int64_t>(id));
    while (part.size() > kIdsRound && part.size() % kIdsRound != 0 && part.size() < kIdsMax)
      part.push_back(part.back());
    ask(part);
  }
}

}  // namespace flurm::store
