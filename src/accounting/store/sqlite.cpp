// store/sqlite.cpp — see sqlite.hpp.
#include "store/sqlite.hpp"

#include <sqlite3.h>

#include <utility>

#include "base/utf8.hpp"

namespace flurm::store {
namespace {

constexpr int kWaitForWriterMs = 30'000;
/// Lists of numbers make a statement of each length.
constexpr std::size_t kPreparedMax = 128;

int bind(sqlite3_stmt* statement, int place, const Value& value) {
  if (const auto* number = std::get_if<std::int64_t>(&value)) return sqlite3_bind_int64(statement, place, *number);
  if (const auto* real = std::get_if<double>(&value)) return sqlite3_bind_double(statement, place, *real);
  const std::string text = as_utf8(std::get<std::string>(value));  // what the other databases would hold
  return sqlite3_bind_text64(statement, place, text.data(), text.size(), SQLITE_TRANSIENT, SQLITE_UTF8);
}

std::string_view text_of(sqlite3_value* value) {
  const auto size = static_cast<std::size_t>(sqlite3_value_bytes(value));
  return {size == 0 ? "" : static_cast<const char*>(sqlite3_value_blob(value)), size};
}

class StatementFields final : public Fields {
 public:
  explicit StatementFields(sqlite3_stmt* statement) : statement_(statement) {}
  std::int64_t whole() override { return sqlite3_column_int64(statement_, column_++); }
  double real() override { return sqlite3_column_double(statement_, column_++); }
  std::string_view text() override { return text_of(sqlite3_column_value(statement_, column_++)); }

 private:
  sqlite3_stmt* statement_;
  int column_ = 0;
};

/// Into the value of the row before, whose text has room already.
void read(sqlite3_value* from, Value& value) {
  const int type = sqlite3_value_type(from);
  if (type == SQLITE_INTEGER || type == SQLITE_NULL) {
    value = std::int64_t{sqlite3_value_int64(from)};
  } else if (type == SQLITE_FLOAT) {
    value = sqlite3_value_double(from);
  } else {
    const std::string_view text = text_of(from);
    if (auto* before = std::get_if<std::string>(&value))
      *before = text;
    else
      value = std::string(text);
  }
}

}  // namespace

void Sqlite::Close::operator()(sqlite3* file) const { sqlite3_close(file); }
void Sqlite::Close::operator()(sqlite3_stmt* statement) const { sqlite3_finalize(statement); }

Sqlite::Sqlite(const std::string& path) {
  // To count its memory, SQLite would take one lock of the whole process for each allocation.
  [[maybe_unused]] static const int uncounted = sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);
  sqlite3* file = nullptr;
  constexpr int kFlags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX;
  // URIs are for copy_sqlite(). They must not change the meaning of the path.
  const std::string name = path.starts_with("file:") ? "./" + path : path;
  const int code = sqlite3_open_v2(name.c_str(), &file, kFlags | SQLITE_OPEN_URI, nullptr);
  file_.reset(file);
  if (code != SQLITE_OK) throw DatabaseError(path + ": " + sqlite3_errmsg(file));
  sqlite3_busy_timeout(file, kWaitForWriterMs);
  // Of a new file: a row that takes more than a quarter of a page does not lie whole beside its neighbours.
  run("PRAGMA page_size=8192");
  // KiB at most: a batch of reports touches a page of each index for each of its jobs.
  run("PRAGMA cache_size=-32768");
  // A commit is on the disk when it returns; readers go on while one writes.
  run("PRAGMA journal_mode=WAL");
  run("PRAGMA synchronous=FULL");
}

void Sqlite::check(int code) const {
  if (code == SQLITE_OK || code == SQLITE_ROW || code == SQLITE_DONE) return;
  // Whatever else it is counts as passing: a full disk must not cost records.
  if (code == SQLITE_TOOBIG || sqlite3_extended_errcode(file_.get()) == SQLITE_CONSTRAINT_CHECK)
    throw ValuesRefused(sqlite3_errmsg(file_.get()));
  throw DatabaseError(sqlite3_errmsg(file_.get()));
}

Sqlite::Statement Sqlite::take(const std::string& sql) {
  if (auto known = prepared_.extract(sql)) return std::move(known.mapped());
  sqlite3_stmt* statement = nullptr;
  check(sqlite3_prepare_v2(file_.get(), sql.c_str(), -1, &statement, nullptr));
  return Statement(statement);
}

void Sqlite::run(const std::string& sql, const Row& values, const std::function<void(const Row&)>& visit) {
  Row row;
  step_through(sql, values, [&](sqlite3_stmt* statement) {
    if (!visit) return;
    row.resize(static_cast<std::size_t>(sqlite3_column_count(statement)));
    int column = 0;
    for (Value& value : row) read(sqlite3_column_value(statement, column++), value);
    visit(row);
  });
}

void Sqlite::read_each(const std::string& sql, const Row& values, const std::function<void(Fields&)>& visit) {
  step_through(sql, values, [&](sqlite3_stmt* statement) {
    StatementFields fields(statement);
    visit(fields);
  });
}

void Sqlite::step_through(const std::string& sql, const Row& values, const std::function<void(sqlite3_stmt*)>& at_row) {
  Statement statement = take(sql);  // after an error it is not kept
  int place = 0;
  for (const Value& value : values) check(bind(statement.get(), ++place, value));
  int code = SQLITE_OK;
  while ((code = sqlite3_step(statement.get())) == SQLITE_ROW) at_row(statement.get());
  check(code);
  sqlite3_reset(statement.get());
  sqlite3_clear_bindings(statement.get());
  if (prepared_.size() == kPreparedMax) prepared_.clear();
  prepared_.emplace(sql, std::move(statement));
}

}  // namespace flurm::store
