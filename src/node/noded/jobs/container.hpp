// noded/jobs/container.hpp — steps that run in an OCI container: --container=BUNDLE, by the program that oci.conf names.
#pragma once
#include <cstdint>
#include <string>

#include "conf/other_conf.hpp"
#include "noded/context/node_context.hpp"

namespace flurm::noded {

/// Rewrites the plan of a step so that each task starts a container, and creates the directory in which the tasks write
/// their bundles (exec/task_container.hpp). A helper of the job reads the user's bundle, and writes to ContainerPath.
/// Errors: io, einval (no usable config.json, or an unusable oci.conf), those of the helper.
/// Source: slurm 26.05 slurmstepd/container.c setup_container().
io::Task<Result<exec::StepLaunch>> put_in_container(NodeContext& node, exec::StepLaunch plan, exec::UserPath bundle,
                                                    conf::OciConf conf);

/// The step is over: a helper of the job kills and deletes what is left of its container, and its directory goes.
/// A step that had none costs a look.
io::Task<void> remove_container(NodeContext& node, exec::StepKey step, std::uint32_t uid, std::uint32_t gid);

}  // namespace flurm::noded
