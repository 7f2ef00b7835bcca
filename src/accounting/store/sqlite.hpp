// store/sqlite.hpp — an SQLite file, through SQLite's own library.
//
// Not through SOCI, as the servers are: here a statement costs no round over the network, and SOCI's copies of each
// value would take longer than finding the rows.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <unordered_map>

#include "store/session.hpp"

struct sqlite3;
struct sqlite3_stmt;

namespace flurm::store {

/// Not for two threads at once. Errors: DatabaseError, ValuesRefused.
class Sqlite {
 public:
  /// Makes the file where there is none.
  explicit Sqlite(const std::string& path);

  /// As Session::for_each(); without `visit` the rows are passed over.
  void run(const std::string& sql, const Row& values = {}, const std::function<void(const Row&)>& visit = {});
  /// As Session::read_each().
  void read_each(const std::string& sql, const Row& values, const std::function<void(Fields&)>& visit);

 private:
  struct Close {
    void operator()(sqlite3* file) const;
    void operator()(sqlite3_stmt* statement) const;
  };
  using Statement = std::unique_ptr<sqlite3_stmt, Close>;

  /// Out of prepared_, or a new one.
  Statement take(const std::string& sql);
  void step_through(const std::string& sql, const Row& values, const std::function<void(sqlite3_stmt*)>& at_row);
  void check(int code) const;

  std::unique_ptr<sqlite3, Close> file_;
  std::unordered_map<std::string, Statement> prepared_;  // by their text; none of them holds values or a lock
};

}  // namespace flurm::store
