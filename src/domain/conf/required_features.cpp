// conf/required_features.cpp — see required_features.hpp.
#include "conf/required_features.hpp"

#include "base/build_features.hpp"
#include "conf/lines.hpp"
#include "conf/plugin_files.hpp"

namespace flurm::conf {
namespace {

void require_feature(BuildFeature feature, std::string_view key, const Report& report) {
  if (!is_built_with(feature)) report.error(key, missing_feature_message(feature));
}

}  // namespace

void check_controller_features(const Config& config, const Report& report) {
  if (config.job_comp_type == "jobcomp/kafka") require_feature(BuildFeature::kafka, "JobCompType", report);
  if (has_burst_buffers(config)) require_feature(BuildFeature::lua, "BurstBufferType", report);
  for (const std::string_view plugin : split_list(config.job_submit_plugins))
    if (plugin == "lua" || plugin == "job_submit/lua") require_feature(BuildFeature::lua, "JobSubmitPlugins", report);
}

void check_node_features(const Config& config, const Report& report) {
  if (config.acct_gather_energy_type.contains("ipmi"))
    require_feature(BuildFeature::ipmi, "AcctGatherEnergyType", report);
  if (config.use_pam) require_feature(BuildFeature::pam, "UsePAM", report);
  if (config.mpi_default.contains("pmix")) require_feature(BuildFeature::pmix, "MpiDefault", report);
}

}  // namespace flurm::conf
