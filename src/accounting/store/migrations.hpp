// store/migrations.hpp — bringing a database to this program's schema, version by version.
//
// What a release has created is never edited: what comes later is a new migration at the end of migrations(), which
// also works on databases that are in use.
#pragma once
#include <span>
#include <vector>

#include "base/result.hpp"
#include "store/session.hpp"

namespace flurm::store {

/// The database is there, and cannot be used however often it is tried: another release's, or slurmdbd's.
class ForeignDatabase : public DatabaseError {
 public:
  using DatabaseError::DatabaseError;
};

/// What makes a schema of the one before. Statements are PostgreSQL's; other databases get theirs of them, and SQLite
/// alone what ends with WITHOUT ROWID.
struct Migration {
  int version;
  std::vector<const char*> statements;
  void (*finish)(Session&) = nullptr;  ///< what is not the same statement everywhere
};
/// All of this release, in order; the first makes the tables.
const std::vector<Migration>& migrations();

struct SchemaVersions {
  std::int64_t found = 0;  ///< 0: no tables yet
  std::int64_t known = 0;  ///< the newest that this program knows
};
/// Changes nothing. Errors: db_connection; einval, when this program does not know the schema.
Result<SchemaVersions> schema_versions(const Place& place);

/// Makes what is missing, one transaction per version. Where it was interrupted it goes on. Refuses a schema that it does not know.
void migrate(Session& session, std::span<const Migration> all = migrations());

}  // namespace flurm::store
