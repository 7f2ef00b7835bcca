// store/select_list.hpp — how all columns of a record are asked for.
//
// SOCI reads each of MariaDB's numbers through a stream of its own, which takes longer than the server needs to find
// the row. So there the whole numbers of a row come as one text.
#pragma once
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "store/session.hpp"

namespace flurm::store {

/// The expression that gives `columns` as one text, with blanks between.
std::string as_one_text(Place::Kind kind, const std::vector<const char*>& columns);

/// Reads the whole numbers at the front of such a text.
class Numbers {
 public:
  explicit Numbers(std::string_view text) : whole_(text), rest_(text) {}
  /// Throws DatabaseError where there is none.
  template <class T = std::int64_t>
  T next() {
    return static_cast<T>(take());
  }
  std::string_view rest() const { return rest_; }

 private:
  std::int64_t take();

  std::string_view whole_, rest_;
};

class SelectList {
 public:
  /// `example`: a value of the right kind for each of `names`. No column of whole numbers may hold NULL.
  SelectList(const std::vector<const char*>& names, Row example);

  /// "a, b, c"
  const std::string& names() const { return plain_; }
  /// What stands between SELECT and FROM.
  const std::string& text(Place::Kind kind) const { return kind == Place::Kind::mysql ? joined_ : plain_; }
  /// A row of the answer with a value for each name: `fetched` itself, or `spare`. Throws DatabaseError where they are
  /// too few.
  std::span<const Value> by_names(Place::Kind kind, const Row& fetched, Row& spare) const;

 private:
  Row example_;
  std::string plain_, joined_;
};

}  // namespace flurm::store
