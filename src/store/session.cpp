// store/session.cpp — database servers through SOCI: binding values of any number, and rows of any shape.
#include "store/session.hpp"

#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include <soci/soci.h>

#include "base/debug_flags.hpp"
#include "base/log.hpp"
#include "fmt/format.h"
#include "store/sqlite.hpp"
#include "store/text.hpp"

namespace flurm::store {

namespace {

constexpr std::size_t kTracedMax = 4096;

/// `?` becomes :v0, :v1, …, as all of SOCI's databases understand.
std::string numbered(const std::string& sql) {
  std::string out;
  int n = 0;
  for (char c : sql)
    if (c == '?')
      out += fmt::format(":v{}", n++);
    else
      out += c;
  return out;
}

Value value_of(const soci::row& row, std::size_t column) {
  if (row.get_indicator(column) == soci::i_null) return std::int64_t{0};
  switch (row.get_properties(column).get_data_type()) {
    case soci::dt_double:
      return row.get<double>(column);
    case soci::dt_integer:
      return std::int64_t{row.get<int>(column)};
    case soci::dt_long_long:
      return static_cast<std::int64_t>(row.get<long long>(column));
    case soci::dt_unsigned_long_long:
      return static_cast<std::int64_t>(row.get<unsigned long long>(column));
    default:
      return row.get<std::string>(column);
  }
}

class RowFields final : public Fields {
 public:
  explicit RowFields(const Row& row) : row_(row) {}
  std::int64_t whole() override { return store::whole(row_.at(at_++)); }
  double real() override {
    const Value& value = row_.at(at_++);
    const auto* real = std::get_if<double>(&value);
    return real ? *real : static_cast<double>(store::whole(value));
  }
  std::string_view text() override {
    const auto* text = std::get_if<std::string>(&row_.at(at_++));
    return text ? *text : std::string_view();
  }

 private:
  const Row& row_;
  std::size_t at_ = 0;
};

/// Whether the error is about the values. SOCI has the codes only in the parts that it loads when they are needed, so the
/// databases' words have to tell. Whatever is not known here counts as passing: a full disk must not cost records.
bool is_about_values(const std::exception& error) {
  static constexpr std::string_view kWords[] = {
      // MariaDB and MySQL
      "Data too long for column", "Incorrect string value", "Out of range value", "CONSTRAINT `", "Check constraint '",
      "infinity or NaN",
      // PostgreSQL
      "value too long for type", "invalid byte sequence", "has no equivalent in encoding", "out of range for type",
      "violates check constraint", "index row size"};
  const auto* of_soci = dynamic_cast<const soci::soci_error*>(&error);
  if (!of_soci) return false;
  const std::string said = of_soci->get_error_message();  // what() also has the values, which users chose
  return std::ranges::any_of(kWords, [&](std::string_view words) { return said.contains(words); });
}

/// At most so many bytes go to MariaDB, where the values are written into the statement.
std::size_t statement_bytes(const std::string& sql, const Row& values) {
  constexpr std::size_t kNumberBytes = 32;
  const auto doubles = [](unsigned char c) { return c < ' ' || c >= 0x80 || c == '\'' || c == '"' || c == '\\'; };
  std::size_t bytes = sql.size() + kNumberBytes * values.size();
  for (const Value& value : values)
    if (const auto* text = std::get_if<std::string>(&value))
      bytes += text->size() + static_cast<std::size_t>(std::ranges::count_if(*text, doubles));
  return bytes;
}

}  // namespace

struct Session::Impl {
  std::optional<Sqlite> file;
  soci::session sql;  // to a server, if there is no file
  std::size_t statement_bytes_max = 0;  // 0: no limit is known

  /// A statement and what it is bound to, kept for the next time.
  struct Prepared {
    explicit Prepared(soci::session& session) : statement(session) {}
    soci::statement statement;
    std::vector<long long> integers;
    std::vector<double> doubles;
    std::vector<std::string> texts;
  };

  void bind(Prepared& prepared, const Row& values) {
    // The places must not move while they are bound.
    prepared.integers.resize(values.size());
    prepared.doubles.resize(values.size());
    prepared.texts.resize(values.size());
    for (std::size_t i = 0; i < values.size(); ++i) {
      if (const auto* number = std::get_if<std::int64_t>(&values[i])) {
        prepared.integers[i] = *number;
        prepared.statement.exchange(soci::use(prepared.integers[i]));
      } else if (const auto* real = std::get_if<double>(&values[i])) {
        prepared.doubles[i] = *real;
        prepared.statement.exchange(soci::use(prepared.doubles[i]));
      } else {
        prepared.texts[i] = as_utf8(std::get<std::string>(values[i]));  // else some refuse the statement
        prepared.statement.exchange(soci::use(prepared.texts[i]));
      }
    }
  }
};

namespace {

/// A value for a connection string, whatever it holds.
std::string quoted(const std::string& value) {
  std::string out = "'";
  for (char c : value) {
    if (c == '\'' || c == '\\') out += '\\';
    out += c;
  }
  return out + "'";
}

}  // namespace

Session::Session(const Place& place) : kind_(place.kind), impl_(std::make_unique<Impl>()) {
  try {
    switch (place.kind) {
      case Place::Kind::sqlite:
        impl_->file.emplace(place.path);
        return;
      // SOCI loads these from libraries of their own, when somebody asks for them.
      case Place::Kind::mysql:
        impl_->sql.open("mysql", fmt::format("{} user={} password={} host={} port={} charset='utf8mb4'",
                                             place.name.empty() ? "" : "db=" + quoted(place.name), quoted(place.user),
                                             quoted(place.password), quoted(place.host),
                                             place.port ? place.port : 3306));
        impl_->statement_bytes_max = static_cast<std::size_t>(number("SELECT @@max_allowed_packet"));
        return;
      case Place::Kind::pgsql:
        impl_->sql.open("postgresql", fmt::format("dbname={} user={} password={} host={} port={}", quoted(place.name),
                                                  quoted(place.user), quoted(place.password), quoted(place.host),
                                                  place.port ? place.port : 5432));
        return;
    }
  } catch (const std::exception& error) {
    throw DatabaseError(error.what());
  }
}

Session::~Session() = default;

Place place_in_use(Place place) {
  const std::size_t blank = place.path.find(' ');
  if (place.kind != Place::Kind::sqlite || blank == place.path.npos || access(place.path.c_str(), F_OK) == 0) return place;
  const std::string cut = place.path.substr(0, blank);
  char head[16] = {};
  std::ifstream(cut).read(head, sizeof head - 1);
  if (std::string_view(head) != "SQLite format 3") return place;
  log(Level::warn, "store.earlier_path",
      {{"using", cut}, {"advice", "stop flurmdbd and move this file, and its -wal file if there is one, to " + place.path}});
  place.path = cut;
  return place;
}

void create_database(Place place) {
  if (place.kind != Place::Kind::mysql) return;
  try {
    Session there(place);
  } catch (const DatabaseError& error) {
    if (!std::string_view(error.what()).contains("Unknown database")) throw;
    std::string name = std::exchange(place.name, "");
    for (std::size_t at = 0; (at = name.find('`', at)) != name.npos; at += 2) name.insert(at, 1, '`');
    Session(place).execute("CREATE DATABASE IF NOT EXISTS `" + name + "` CHARACTER SET utf8mb4 COLLATE utf8mb4_bin");
  }
}

void Session::execute(const std::string& sql, const Row& values) {
  FLURM_TRACE("db.query", {"sql", sql.substr(0, kTracedMax)});
  if (impl_->file) return impl_->file->run(sql, values);
  // MariaDB would close the connection, which looks like a passing failure.
  if (const std::size_t most = impl_->statement_bytes_max; most != 0 && statement_bytes(sql, values) > most)
    throw ValuesRefused(fmt::format("the statement is longer than the database's max_allowed_packet of {} bytes", most));
  try {
    Impl::Prepared prepared(impl_->sql);
    impl_->bind(prepared, values);
    prepared.statement.alloc();
    prepared.statement.prepare(numbered(sql));
    prepared.statement.define_and_bind();
    prepared.statement.execute(true);
  } catch (const std::exception& error) {
    if (is_about_values(error)) throw ValuesRefused(static_cast<const soci::soci_error&>(error).get_error_message());
    throw DatabaseError(error.what());
  }
}

void Session::note_question(const std::string& sql, const Row& values) const {
  FLURM_TRACE("db.query", {"sql", sql.substr(0, kTracedMax)});
  if (watch_) watch_(sql, values);
}

void Session::read_each(const std::string& sql, const Row& values, const std::function<void(Fields&)>& visit) {
  if (impl_->file) {
    note_question(sql, values);
    return impl_->file->read_each(sql, values, visit);
  }
  for_each(sql, values, [&](const Row& row) {
    RowFields fields(row);
    visit(fields);
  });
}

void Session::for_each(const std::string& sql, const Row& values, const std::function<void(const Row&)>& visit) {
  note_question(sql, values);
  if (impl_->file) return impl_->file->run(sql, values, visit);
  try {
    Impl::Prepared prepared(impl_->sql);
    soci::row row;
    prepared.statement.exchange(soci::into(row));
    impl_->bind(prepared, values);
    prepared.statement.alloc();
    prepared.statement.prepare(numbered(sql));
    prepared.statement.define_and_bind();
    if (!prepared.statement.execute(true)) return;
    Row out;
    do {
      out.clear();
      for (std::size_t i = 0; i < row.size(); ++i) out.push_back(value_of(row, i));
      visit(out);
    } while (prepared.statement.fetch());
  } catch (const std::exception& error) {
    throw DatabaseError(error.what());
  }
}

std::vector<Row> Session::query(const std::string& sql, const Row& values) {
  std::vector<Row> rows;
  for_each(sql, values, [&](const Row& row) { rows.push_back(row); });
  return rows;
}

std::int64_t whole(const Value& value) {
  if (const auto* text = std::get_if<std::string>(&value)) return std::strtoll(text->c_str(), nullptr, 10);
  if (const auto* real = std::get_if<double>(&value)) return static_cast<std::int64_t>(*real);
  return std::get<std::int64_t>(value);
}

std::int64_t Session::number(const std::string& sql, const Row& values) {
  const std::vector<Row> rows = query(sql, values);
  return rows.empty() || rows[0].empty() ? 0 : whole(rows[0][0]);
}

void Session::begin() { execute(kind_ == Place::Kind::sqlite ? "BEGIN IMMEDIATE" : "BEGIN"); }
void Session::commit() { execute("COMMIT"); }
void Session::rollback() { execute("ROLLBACK"); }

}  // namespace flurm::store
