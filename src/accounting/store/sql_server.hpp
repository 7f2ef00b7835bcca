// store/sql_server.hpp — a connection to MariaDB, MySQL or PostgreSQL.
#pragma once
#include <functional>
#include <memory>
#include <string>

#include "store/session.hpp"

namespace flurm::store {

/// Not thread-safe. The methods behave as those of Session. Errors: DatabaseError, ValuesRefused.
class SqlServer {
 public:
  virtual ~SqlServer() = default;
  virtual void execute(const std::string& sql, const Row& values) = 0;
  virtual void for_each(const std::string& sql, const Row& values, const std::function<void(const Row&)>& visit) = 0;
};

/// Errors: DatabaseError, also in a build without FLURM_WITH_SQL_SERVERS.
std::unique_ptr<SqlServer> connect_to_server(const Place& place);

}  // namespace flurm::store
