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
  if (geteuid() == 0) {  // the file has to be the daemon's, and StoragePassScript is SlurmUser's to run
    daemon::Needs needs{.program = "flurmdbd"};
    FLURM_TRY(needs.user, auth::find_user(ours.slurm_user));
    if (our_place.kind == store::Place::Kind::sqlite)
      needs.folders = {{std::filesystem::absolute(our_place.path).parent_path(), "directory of StorageLoc"}};
    FLURM_TRY_VOID(daemon::become_with_folders(needs));
  }
  return store::Store::open(our_place);
}

}  // namespace flurm::dbd
