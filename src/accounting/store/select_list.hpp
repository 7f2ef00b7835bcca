// store/select_list.hpp — how all columns of a record are asked for.
//
// For each of MariaDB's values SOCI has the lengths of the whole row counted, and it reads each number through a stream
// of its own: that takes longer than the server needs to find the row. So there a row comes as one text.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "store/session.hpp"

namespace flurm::store {

/// The rows that each of the conditions finds, asked for as one union.
struct Search {
  std::string table;
  std::vector<std::string> conditions;  ///< an empty one finds all rows
  Row values;                           ///< of all conditions, in their order

  std::string text(const std::string& columns) const;
};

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
  /// No column may hold NULL.
  explicit SelectList(const std::vector<const char*>& names);

  /// "a, b, c"
  const std::string& names() const { return plain_; }
  /// MariaDB's expression for all of them as one value.
  const std::string& joined() const { return joined_; }

 private:
  std::string plain_, joined_;
};

/// Of the value of SelectList::joined().
class JoinedFields final : public Fields {
 public:
  explicit JoinedFields(std::string_view joined) : joined_(joined) {}
  std::int64_t whole() override;
  double real() override;
  std::string_view text() override;

  /// After the last column. False: what was read means nothing, since a text holds what stands between the values, or
  /// the whole is longer than the server's max_allowed_packet.
  bool were_told_apart() const { return sound_ && at_ > joined_.size(); }

 private:
  template <class Number>
  Number number();

  std::string_view joined_;
  std::size_t at_ = 0;
  bool sound_ = true;
};

}  // namespace flurm::store
