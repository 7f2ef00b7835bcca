// store/columns.hpp — a record's members and their columns, named once for writing and reading.
#pragma once
#include <map>
#include <set>
#include <string>
#include <type_traits>
#include <vector>

#include "acct/books.hpp"
#include "acct/job.hpp"
#include "store/select_list.hpp"
#include "store/session.hpp"
#include "store/text.hpp"

namespace flurm::store {

/// Runs over a record: collects names, or values, or assigns values.
class Columns {
 public:
  enum class Way { names, values, assign };
  explicit Columns(Way way) : way_(way) {}
  /// Assigns these values, which must outlive it.
  explicit Columns(Fields& given) : given_(&given), way_(Way::assign) {}

  template <class T>
  void operator()(const char* name, T& member) {
    if (way_ == Way::assign)
      read(member);
    else
      collect(name, member);
  }

  /// A text of a report in a column of limited length: what is longer would be refused again and again.
  void operator()(const char* name, std::string& member, std::size_t chars_max) {
    if (way_ == Way::values)
      row_.push_back(as_utf8(member, chars_max));
    else
      (*this)(name, member);
  }

  const std::vector<const char*>& names() const { return names_; }
  const Row& row() const { return row_; }

 private:
  template <class T>
  static Value to_value(const T& v) {
    if constexpr (std::is_enum_v<T> || std::is_integral_v<T>) {
      return static_cast<std::int64_t>(v);
    } else {
      return text_or_number(v);
    }
  }
  template <class T>
  [[gnu::noinline]] void collect(const char* name, const T& member) {  // so that reading stays a few instructions
    if (way_ == Way::names)
      names_.push_back(name);
    else
      row_.push_back(to_value(member));
  }
  template <class T>
  void read(T& v) {
    if constexpr (std::is_enum_v<T> || std::is_integral_v<T>) {
      v = static_cast<T>(given_->whole());
    } else {
      assign(std::string(given_->text()), v);
    }
  }
  void read(double& v) { v = given_->real(); }
  void read(TimeS& v) { v.v = given_->whole(); }
  void read(std::string& v) {
    if (const std::string_view text = given_->text(); text != v) v = text;  // most are empty
  }
  static Value text_or_number(const std::string& v) { return v; }
  static Value text_or_number(const double& v) { return v; }
  static Value text_or_number(const TimeS& v) { return v.v; }
  static Value text_or_number(const acct::TresCounts& v) { return acct::format_tres(v); }
  static Value text_or_number(const std::vector<std::uint32_t>& v);
  static Value text_or_number(const std::set<std::uint32_t>& v);
  static Value text_or_number(const std::vector<std::string>& v);
  static Value text_or_number(const std::set<std::string>& v);
  static Value text_or_number(const std::map<std::string, std::uint32_t>& v);
  static void assign(const std::string& text, acct::TresCounts& v);
  static void assign(const std::string& text, std::vector<std::uint32_t>& v);
  static void assign(const std::string& text, std::set<std::uint32_t>& v);
  static void assign(const std::string& text, std::vector<std::string>& v);
  static void assign(const std::string& text, std::set<std::string>& v);
  static void assign(const std::string& text, std::map<std::string, std::uint32_t>& v);

  std::vector<const char*> names_;
  Row row_;
  Fields* given_ = nullptr;
  Way way_;
};

void columns(Columns& c, acct::Cluster& r);
void columns(Columns& c, acct::Account& r);
void columns(Columns& c, acct::User& r);
void columns(Columns& c, acct::Assoc& r);
void columns(Columns& c, acct::Qos& r);
void columns(Columns& c, acct::Tres& r);
void columns(Columns& c, acct::Wckey& r);
void columns(Columns& c, acct::LastNumbers& r);
void columns(Columns& c, acct::Resource& r);
void columns(Columns& c, acct::Federation& r);
void columns(Columns& c, acct::Transaction& r);
void columns(Columns& c, acct::Job& r);
void columns(Columns& c, acct::Step& r);
void columns(Columns& c, acct::Suspension& r);
void columns(Columns& c, acct::Event& r);
void columns(Columns& c, acct::Reservation& r);

template <class R>
Row to_row(const R& record) {
  Columns values(Columns::Way::values);
  columns(values, const_cast<R&>(record));  // only reads
  return values.row();
}

template <class R>
const SelectList& select_list() {
  static const SelectList all = [] {
    R record;
    Columns names(Columns::Way::names);
    columns(names, record);
    return SelectList(names.names());
  }();
  return all;
}

/// "a, b, c" of all columns of R.
template <class R>
const std::string& column_list() {
  return select_list<R>().names();
}

/// Writes a record in place of the one with the same key, which `key_columns` names ("cluster = ? AND id = ?").
template <class R>
void replace(Session& session, const char* table, const R& record, const char* key_columns, const Row& key) {
  session.execute(std::string("DELETE FROM ") + table + " WHERE " + key_columns, key);
  insert(session, table, record);
}
template <class R>
void insert(Session& session, const char* table, const R& record) {
  static const std::string marks = [] {
    std::string text = "?";
    for (std::size_t i = 1; i < to_row(R{}).size(); ++i) text += ", ?";
    return text;
  }();
  session.execute(std::string("INSERT INTO ") + table + " (" + column_list<R>() + ") VALUES (" + marks + ")",
                  to_row(record));
}
/// Adds to `records` what is found.
template <class R>
void select_into(std::vector<R>& records, Session& session, const Search& search) {
  const SelectList& all = select_list<R>();
  const auto add = [&](Fields& row) {
    Columns assign(row);
    columns(assign, records.emplace_back());
  };
  if (session.kind() == Place::Kind::mysql) {
    const std::size_t had = records.size();
    bool readable = true;
    session.read_each(search.text(all.joined()), search.values, [&](Fields& joined) {
      if (!readable) return;
      JoinedFields row(joined.text());
      add(row);
      readable = row.were_told_apart();
    });
    if (readable) return;
    records.resize(had);
  }
  session.read_each(search.text(all.names()), search.values, add);
}
template <class R>
std::vector<R> select(Session& session, const char* table, const std::string& where, const Row& values) {
  std::vector<R> records;
  select_into(records, session, {table, {where}, values});
  return records;
}

}  // namespace flurm::store
