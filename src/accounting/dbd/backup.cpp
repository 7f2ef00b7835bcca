// dbd/backup.cpp — see backup.hpp.
#include "dbd/backup.hpp"

#include <fcntl.h>
#include <unistd.h>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include "dbd/configuration.hpp"
#include "exec/fd.hpp"
#include "store/sqlite.hpp"

namespace flurm::dbd {
namespace {

Result<void> copy_database(const store::Place& place, const std::string& file) {
  try {
    store::Session(place).execute("VACUUM INTO ?", {file});
    std::string verdict;
    store::Sqlite(file).run("PRAGMA quick_check(1)", {},
                            [&](const store::Row& row) { verdict = std::get<std::string>(row[0]); });
    if (verdict != "ok") return fail(Errc::corrupt, "the copy of {} is corrupt: {}", place.path, verdict);
    return {};
  } catch (const store::DatabaseError& error) {
    return fail(Errc::db_connection, "cannot copy {} to {}: {}", place.path, file, error.what());
  }
}

}  // namespace

Result<void> back_up_database(const std::string& config_file, const std::string& file) {
  FLURM_TRY(const conf::SlurmdbdConf conf, load_configuration(config_file));
  const store::Place place = store::place_in_use(place_of(conf));
  if (place.kind != store::Place::Kind::sqlite)
    return fail(Errc::einval, "StorageType={}: back that database up with its server's tools", conf.storage_type);
  if (access(place.path.c_str(), R_OK) != 0) return fail(Errc::io, "{}: {}", place.path, std::strerror(errno));
  if (std::error_code missing; std::filesystem::equivalent(place.path, file, missing))
    return fail(Errc::einval, "{} is the database itself", file);
  const std::string part = file + ".part";
  const exec::Fd fd(open(part.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (!fd) return fail(Errc::io, "cannot write {}: {}", part, std::strerror(errno));
  Result<void> copied = copy_database(place, part);
  if (copied && (fsync(fd.get()) != 0 || std::rename(part.c_str(), file.c_str()) != 0 || syncfs(fd.get()) != 0))
    copied = fail(Errc::io, "cannot write {}: {}", file, std::strerror(errno));
  if (!copied) unlink(part.c_str());
  return copied;
}

}  // namespace flurm::dbd
