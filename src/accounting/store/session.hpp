// store/session.hpp — one connection to the database: statements with values, rows back.
//
// Errors are DatabaseError inside this room; Store turns them into Result.
#pragma once
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <stdexcept>
#include <string>
#include <variant>
#include <vector>

#include "store/fields.hpp"

namespace flurm::store {

using Value = std::variant<std::int64_t, double, std::string>;
using Row = std::vector<Value>;

/// As a whole number, whatever the database made of it: some give sums as text.
std::int64_t whole(const Value& value);

class DatabaseError : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

/// The database works, but does not take these values; trying again will not help.
class ValuesRefused : public DatabaseError {
 public:
  using DatabaseError::DatabaseError;
};

/// Which database, and where.
struct Place {
  enum class Kind { sqlite, mysql, pgsql } kind = Kind::sqlite;
  std::string path;                        ///< of the SQLite file
  std::string host, name, user, password;  ///< of the others; an empty name: no database in particular
  std::uint16_t port = 0;                  ///< 0: the usual one
  std::string ca_file, certificate_file, key_file;  ///< TLS is required if `ca_file` is set
  /// Replaces `password`; called for each connection, on any thread. Throws DatabaseError.
  std::function<std::string(const Place&)> fetch_password;
  std::string backup_host;  ///< empty: none
  /// Shared by all copies, so that their new connections go to the same server.
  std::shared_ptr<std::atomic<bool>> uses_backup = std::make_shared<std::atomic<bool>>(false);

  std::uint16_t port_in_use() const { return port ? port : kind == Kind::pgsql ? 5432 : 3306; }
};

/// Not for two threads at once.
class Session {
 public:
  explicit Session(const Place& place);
  ~Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  /// `sql` has a `?` for each value, in order.
  void execute(const std::string& sql, const Row& values = {});
  std::vector<Row> query(const std::string& sql, const Row& values = {});
  /// The rows one by one, each gone with the next; `visit` asks nothing of this session.
  void for_each(const std::string& sql, const Row& values, const std::function<void(const Row&)>& visit);
  /// The same for a caller who knows the kind of each column, which spares a copy of each value.
  void read_each(const std::string& sql, const Row& values, const std::function<void(Fields&)>& visit);
  /// False if the connection is lost, or if other connections have moved to the other host.
  bool ping();
  Place::Kind kind() const { return kind_; }
  /// The first column of the first row as a number; 0 when there is none.
  std::int64_t number(const std::string& sql, const Row& values = {});

  /// Tells `watch` of every question before it is asked; for tests that look at the database's plans.
  void watch(std::function<void(const std::string& sql, const Row& values)> watch) { watch_ = std::move(watch); }

  /// Transactions do not nest. begin() waits for other writers.
  void begin();
  void commit();
  void rollback();

 private:
  void note_question(const std::string& sql, const Row& values) const;

  Place::Kind kind_;
  std::function<void(const std::string&, const Row&)> watch_;
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

/// Release 0.1 cut the path of an SQLite file at its first blank. Where it left its database there, and there is none
/// at the whole path, this is the place of that one.
Place place_in_use(Place place);

/// Makes the database where a MySQL or MariaDB has none of that name yet, as slurmdbd does.
void create_database(Place place);

}  // namespace flurm::store
