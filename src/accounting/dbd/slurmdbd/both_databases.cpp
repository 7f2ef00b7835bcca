// dbd/slurmdbd/both_databases.cpp — see both_databases.hpp.
#include "dbd/slurmdbd/both_databases.hpp"

#include <unistd.h>
#include <filesystem>
#include "daemon/begin.hpp"
#include "dbd/configuration.hpp"

namespace flurm::dbd {

Result<std::unique_ptr<store::Store>> open_beside_slurmdbd(const conf::SlurmdbdConf& ours,
                                                           const conf::SlurmdbdConf& theirs) {
  const store::Place place = place_of(theirs);
  if (place.kind != store::Place::Kind::mysql)
    return fail(Errc::einval,
                "the file given for slurmdbd has StorageType={}; it must name slurmdbd's MySQL or MariaDB database",
                theirs.storage_type);
  const store::Place our_place = place_of(ours);
  if (our_place.kind == place.kind && our_place.name == place.name && our_place.host == place.host &&
      our_place.port == place.port)
    return fail(Errc::einval,
                "source and target are the same database ({} on {}); set a different StorageLoc for flurmdbd",
                place.name, place.host);
  if (our_place.kind == store::Place::Kind::sqlite && geteuid() == 0) {  // the file has to be the daemon's
    FLURM_TRY(const auth::User user, auth::find_user(ours.slurm_user));
    FLURM_TRY_VOID(daemon::make_folder(std::filesystem::path(our_place.path).parent_path(), user));
    FLURM_TRY_VOID(daemon::become({.program = "flurmdbd", .user = user}));
  }
  return store::Store::open(our_place);
}

}  // namespace flurm::dbd
