// noded/monitor/permission_check.cpp — see permission_check.hpp.
#include "noded/monitor/permission_check.hpp"

#include "fmt/ranges.h"
#include "path_check/settings.hpp"
#include "wire/unsafe_settings.hpp"

namespace flurm::noded {

void PermissionCheck::start() {
  const NodeSetup& setup = node_.setup;
  path_check::NodePaths own{.spool_directory = setup.settings.spool_directory,
                            .hdf5_directory = setup.settings.profile.hdf5_directory,
                            .job_container = setup.settings.job_container};
  checker_.start([config = setup.config, file = setup.facts.slurm_conf, uid = setup.slurm_user_id,
                  own = std::move(own)] {
    const auth::User slurm_user = auth::find_user(config.slurm_user_name).value_or(auth::User{.name = {}, .uid = uid});
    return path_check::check_paths(path_check::paths_of_node(config, file, own), slurm_user);
  });
}

rpc::Reply PermissionCheck::respond(const rpc::Request& request) const {
  if (!node_.may_command(request.identity.uid)) return rpc::Reply::rc(Errc::user_id_missing, request.version());
  if (checker_.is_running()) return rpc::Reply::rc(Errc::eagain, request.version());
  rpc::Reply reply;
  reply.type = wire::kUnsafeSettings;
  reply.body = fmt::format("{}", fmt::join(checker_.keys(), ","));
  reply.credential = true;
  return reply;
}

}  // namespace flurm::noded
