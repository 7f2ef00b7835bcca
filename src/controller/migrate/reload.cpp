// migrate/reload.cpp — each step of a migration uses the configuration files as they are then.
#include <unistd.h>
#include <algorithm>
#include <filesystem>
#include "conf/topology.hpp"
#include "config_loader/files.hpp"
#include "io/await.hpp"
#include "io/worker.hpp"
#include "migrate/driver.hpp"
#include "translate/configure.hpp"

namespace flurm::migrate {
namespace {

struct CurrentFiles {
  site::LoadedConfig slurm;
  std::optional<conf::FlurmConf> flurm;
};

Result<CurrentFiles> read_current_files(const std::string& slurm_conf) {
  CurrentFiles files;
  FLURM_TRY(files.slurm, site::load_config(slurm_conf));
  if (!files.slurm.config) return fail(Errc::einval, "{}", conf::first_error(files.slurm.diagnostics, 0));
  // SlurmUser may not be able to read it, or its secret: the daemon read those as root.
  std::vector<conf::Diagnostic> ignored;
  const std::filesystem::path path = std::filesystem::path(slurm_conf).parent_path() / "flurm.conf";
  if (auto flurm = site::load_flurm_conf(path, ignored); flurm && access(path.c_str(), R_OK) == 0)
    files.flurm = std::move(*flurm);
  return files;
}

}  // namespace

Driver::Step Driver::reload_configuration() {
  const auto read = [file = c_.config_file] { return read_current_files(file); };
  FLURM_AWAIT(CurrentFiles current, io::on_slow_worker(c_.loop, read));
  if (current.flurm) conf_ = std::move(*current.flurm);
  const auto is_known = [&](const auto& file) {
    const auto known = c_.files.find(file.first);
    return known != c_.files.end() && known->second == file.second;
  };
  if (!std::ranges::all_of(current.slurm.files, is_known) || current.slurm.config->hash_val != c_.config->hash_val) {
    configuration_pending_ = true;
    FLURM_AWAIT_VOID(reread_());
  }
  if (!configuration_pending_) co_return Result<void>();
  FLURM_AWAIT_VOID(commit_configuration());
  configuration_pending_ = false;
  c_.info_cache.clear();
  tell("read the changed configuration from " + c_.config_file);
  co_return Result<void>();
}

Driver::Step Driver::commit_configuration() {
  site::LoadedConfig loaded{.config = c_.config, .files = c_.files};
  auto topologies = conf::read_topologies(*loaded.config, loaded.file("topology.yaml"), loaded.file("topology.conf"),
                                          loaded.diagnostics);
  if (!topologies) co_return fail(topologies.error());
  state::Configure plain = ctld::configure_command(*loaded.config, c_.slurm_user, std::move(*topologies));
  plain.settings.digest = ctld::configuration_digest(plain, state()->format);
  plain.keep_updates = true;
  // Changes by scontrol are migrated, unless a partition has nodes that no longer exist.
  state::Configure keeping = plain;
  ctld::keep_partitions(keeping, conf::kKeepPartInfo, *state());
  auto committing = commit(std::move(keeping));
  if (const Result<void> kept = co_await committing; kept) co_return kept;
  FLURM_AWAIT_VOID(commit(std::move(plain)));
  co_return Result<void>();
}

}  // namespace flurm::migrate
