// spank/name_service.hpp — a supervisor does not ask itself who a user is.
#pragma once

namespace flurm::spank {

/// Takes nss_slurm out of this process's look-ups of users, groups and hosts; the other sources of nsswitch.conf stay.
/// That module asks every supervisor of the node, and one that is in a plugin or a PAM module would wait for its own
/// answer. Call it before there are threads.
void leave_out_nss_slurm();

}  // namespace flurm::spank
