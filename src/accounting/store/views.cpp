// store/views.cpp — see views.hpp.
#include "store/views.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "store/view_definitions.hpp"

namespace flurm::store {
namespace {

/// Each view has a table alias with this prefix and a hash of its definition, by which we recognize it.
constexpr std::string_view kAliasPrefix = "flurm_view_";

std::string alias_of(const ViewDefinition& view) {
  return fmt::format("{}{:016x}", kAliasPrefix, std::hash<std::string>()(view.select + view.where));
}

/// A subquery on its own table makes a view read-only. ALGORITHM=TEMPTABLE would also hide the indexes.
std::string statement_for(const ViewDefinition& view) {
  return fmt::format("CREATE OR REPLACE VIEW `{0}` AS {1} WHERE {2} AND NOT EXISTS (SELECT 1 FROM {3} {4} WHERE FALSE)",
                     view.name, view.select, view.where, view.table, alias_of(view));
}

bool is_usable_in_names(const std::string& cluster) {
  constexpr std::size_t kLengthMax = 64 - std::string_view("_assoc_table").size();
  return cluster.size() <= kLengthMax && std::ranges::all_of(cluster, [](unsigned char each) {
           return std::isalnum(each) || each == '_' || each == '-' || each == '.';
         });
}

struct Existing {
  std::string definition;  ///< empty for a table, and for a view that we may not see
  bool has_our_rights = false;

  bool is_ours() const { return definition.contains(kAliasPrefix); }
};

std::map<std::string, Existing> existing_tables(Session& session) {
  std::map<std::string, Existing> found;
  session.for_each("SELECT table_name FROM information_schema.tables WHERE table_schema = DATABASE()", {},
                   [&](const Row& row) { found[std::get<std::string>(row[0])]; });
  session.for_each(
      "SELECT table_name, view_definition, definer = CURRENT_USER() FROM information_schema.views "
      "WHERE table_schema = DATABASE()",
      {}, [&](const Row& row) {
        found[std::get<std::string>(row[0])] = {std::get<std::string>(row[1]), whole(row[2]) != 0};
      });
  return found;
}

/// SOCI appends the whole statement.
std::string cause_of(const DatabaseError& error) {
  const std::string text = error.what();
  return text.substr(0, text.find(" while "));
}

}  // namespace

std::vector<std::string> update_views(const Place& place, const std::vector<std::string>& clusters) {
  std::vector<std::string> problems;
  std::vector<ViewDefinition> wanted = shared_views();
  for (const std::string& cluster : clusters)
    if (is_usable_in_names(cluster))
      std::ranges::move(views_of_cluster(cluster), std::back_inserter(wanted));
    else
      problems.push_back(fmt::format("the name of cluster {} cannot be part of a table name", cluster));

  try {
    Session session(place);
    session.execute("SET SESSION lock_wait_timeout = 2");  // a long query locks its view
    std::map<std::string, Existing> existing = existing_tables(session);
    for (const ViewDefinition& view : wanted) {
      const auto old = existing.extract(view.name);
      if (old && !old.mapped().is_ours())
        problems.push_back(view.name + " exists, and was not created by flurmdbd as this database user");
      else if (!old || !old.mapped().has_our_rights || !old.mapped().definition.contains(alias_of(view)))
        session.execute(statement_for(view));
    }
    for (const auto& [name, other] : existing)
      if (other.is_ours() && name.ends_with("_table") && !name.contains('`'))
        session.execute(fmt::format("DROP VIEW IF EXISTS `{}`", name));
  } catch (const DatabaseError& error) {
    problems.push_back(cause_of(error));
  }
  return problems;
}

}  // namespace flurm::store
