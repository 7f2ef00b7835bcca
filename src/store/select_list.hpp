// store/select_list.hpp — how all columns of a record are asked for.
//
// SOCI reads each of MariaDB's numbers through a stream of its own, which takes longer than the server needs to find
// the row. So there the whole numbers of a row come as one text.
#pragma once
#include <span>
#include <string>
#include <vector>

#include "store/session.hpp"

namespace flurm::store {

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
