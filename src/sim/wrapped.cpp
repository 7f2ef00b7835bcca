// sim/wrapped.cpp — functions to which the linker redirects the controller's calls; see programs.cmake.
#include <climits>

#include "base/crash_context.hpp"
#include "conf/slurm_conf.hpp"
#include "config_loader/files.hpp"
#include "exec/spawn.hpp"
#include "sim/coverage.hpp"
#include "sim/world.hpp"
#include "state/apply.hpp"

namespace flurm::sim {

state::Reply real_apply(state::ClusterState&, const state::Entry&) asm("__real_" APPLY);
state::Reply observed_apply(state::ClusterState&, const state::Entry&) asm("__wrap_" APPLY);
Result<pid_t> simulated_spawn(const exec::SpawnSpec&) asm("__wrap_" SPAWN);
Result<site::LoadedConfig> simulated_config(const std::string&) asm("__wrap_" LOAD_CONFIG);

state::Reply observed_apply(state::ClusterState& state, const state::Entry& entry) {
  state::Reply reply = real_apply(state, entry);
  if (crash::context.activity != crash::kApply) return reply;  // a handler's trial on a copy
  if (reply.code == Errc::success) note_reached(entry.command.index());
  if (World::the().on_applied) World::the().on_applied(state, entry);
  return reply;
}

/// No process has the ID that it returns, so the controller sees an immediate exit with status 0.
Result<pid_t> simulated_spawn(const exec::SpawnSpec& spec) {
  const auto& run = World::the().run_program;
  if (!run || !run(spec.program, spec.argv.empty() ? "" : spec.argv.back())) return fail(Errc::node_execve_failed);
  return INT_MAX;
}

Result<site::LoadedConfig> simulated_config(const std::string& path) {
  const World& world = World::the();
  site::LoadedConfig loaded;
  auto config =
      conf::parse_slurm_conf(world.current()->machine->slurm_conf + world.settings, path, {}, loaded.diagnostics);
  FLURM_CHECK(config && !conf::has_errors(loaded.diagnostics), "{}", conf::first_error(loaded.diagnostics, 0));
  loaded.config = std::make_shared<const conf::Config>(std::move(*config));
  return loaded;
}

}  // namespace flurm::sim
