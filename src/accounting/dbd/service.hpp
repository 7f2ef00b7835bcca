// dbd/service.hpp — flurmdbd as a process: configuration, signals, the parts put together.
#pragma once
#include <string>

#include "base/result.hpp"
#include "daemon/options.hpp"

namespace flurm::dbd {

struct ServiceOptions {
  std::string config_file = "/etc/slurm/slurmdbd.conf";
  daemon::Manner manner;
};

struct SchemaNews {
  std::string text;
  bool changes = false;
};

/// Until SIGTERM or SIGINT, or until an administrator asks for the end.
/// Errors: einval (configuration), io (port, files), db_connection (the database cannot be opened).
Result<void> run_service(const ServiceOptions& options);

/// Whether run_service() would accept the configuration. Opens no database. Errors: io, einval, eperm, user_id_missing.
Result<void> check_service(const ServiceOptions& options);

/// -u: which schema the database has, and whether the next start will change that; nothing is changed here.
/// Errors: einval (configuration), db_connection.
Result<SchemaNews> tell_schema(const ServiceOptions& options);

/// Runs as root, outside the sandbox, before each start of a systemd unit: creates SlurmUser's files, and relaxes the
/// sandbox as far as the configuration needs. Errors: io, einval.
Result<void> prepare_unit(const ServiceOptions& options, const std::string& unit);

}  // namespace flurm::dbd
