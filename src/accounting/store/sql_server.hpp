// store/sql_server.hpp — a connection to MariaDB, MySQL or PostgreSQL.
#pragma once
#include <chrono>
#include <functional>
#include <memory>
#include <string>

#include "store/session.hpp"

namespace flurm::store {

/// For a login or a ping. Other statements may take hours.
inline constexpr std::chrono::seconds kServerTimeout{10};

/// Not thread-safe. The methods behave as those of Session. Errors: DatabaseError, ValuesRefused.
class SqlServer {
 public:
  virtual ~SqlServer() = default;
  virtual bool ping() = 0;
  virtual void execute(const std::string& sql, const Row& values) = 0;
  virtual void for_each(const std::string& sql, const Row& values, const std::function<void(const Row&)>& visit) = 0;
};

/// Tries the host that worked last, and then the other one.
/// Errors: DatabaseError, also in a build without FLURM_WITH_SQL_SERVERS.
std::unique_ptr<SqlServer> connect_to_server(const Place& place);

}  // namespace flurm::store
