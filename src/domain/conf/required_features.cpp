// conf/required_features.cpp — see required_features.hpp.
#include "conf/required_features.hpp"

#include "base/build_features.hpp"
#include "conf/lines.hpp"
#include "conf/plugin_files.hpp"
#include "conf/profile_conf.hpp"

namespace flurm::conf {
namespace {

void require_feature(BuildFeature feature, std::string_view key, const Report& report) {
  if (!is_built_with(feature)) report.error(key, missing_feature_message(feature));
}

void check_mpi_default(std::string_view type, const Report& report) {
  const bool is_pmix = type == "pmix" || (type.size() == 7 && type >= "pmix_v2" && type <= "pmix_v6");
  if (is_pmix)
    require_feature(BuildFeature::pmix, "MpiDefault", report);
  else if (type == "cray_shasta")
    report.warning("MpiDefault", "cray_shasta is not implemented; tasks get no process manager");
  else if (!type.empty() && type != "none" && type != "pmi2")
    report.critical(
        "MpiDefault",
        fmt::format(
            "'{}' is not an MPI plugin, so srun fails without --mpi; allowed: none, pmi2, pmix, pmix_v2 to pmix_v6",
            type));
}

}  // namespace

void check_controller_features(const Config& config, const Report& report) {
  if (config.job_comp_type == "jobcomp/kafka") require_feature(BuildFeature::kafka, "JobCompType", report);
  if (config.job_comp_type == "jobcomp/lua") require_feature(BuildFeature::lua, "JobCompType", report);
  if (has_burst_buffers(config)) require_feature(BuildFeature::lua, "BurstBufferType", report);
  for (const std::string_view plugin : split_list(config.job_submit_plugins))
    if (plugin == "lua" || plugin == "job_submit/lua") require_feature(BuildFeature::lua, "JobSubmitPlugins", report);
}

void check_node_features(const Config& config, const Report& report) {
  if (config.acct_gather_energy_type.contains("ipmi"))
    require_feature(BuildFeature::ipmi, "AcctGatherEnergyType", report);
  if (writes_hdf5(config)) require_feature(BuildFeature::hdf5, "AcctGatherProfileType", report);
  if (config.use_pam) require_feature(BuildFeature::pam, "UsePAM", report);
  check_mpi_default(config.mpi_default, report);
}

}  // namespace flurm::conf
