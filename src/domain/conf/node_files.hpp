// conf/node_files.hpp — the files and settings that only nodes enforce.
#pragma once
#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "conf/config.hpp"
#include "conf/diagnostic.hpp"
#include "conf/lines.hpp"

namespace flurm::conf {

inline constexpr std::array<std::string_view, 7> kNodeFiles = {
    "acct_gather.conf", "cgroup.conf", "gres.conf", "job_container.conf", "mpi.conf", "namespace.yaml", "oci.conf"};

/// Checks one of kNodeFiles as every node would, if `read` can read it. Without a `config`, it is checked by itself.
void check_node_file(std::string_view kind, const std::string& path, const IncludeText& read, const Config* config,
                     std::vector<Diagnostic>& out);

/// Downgrades the critical errors of slurm.conf that do not concern a node. Its controller may be a slurmctld, which
/// implements those settings; a flurmctld refuses them itself.
void leave_to_controller(std::vector<Diagnostic>& diagnostics);

}  // namespace flurm::conf
