// noded/launch_spec/profile_plan.cpp — see profile_plan.hpp.
#include "noded/launch_spec/profile_plan.hpp"

#include "conf/lines.hpp"
#include "conf/values.hpp"

namespace flurm::noded {
namespace {

std::uint32_t series_interval_s(std::string_view name, std::string_view of_job, std::string_view of_cluster) {
  for (const std::string_view list : {of_job, of_cluster})
    for (const std::string_view item : conf::split_list(list))
      if (const std::size_t equals = item.find('='); same_word(item.substr(0, equals), name))
        return static_cast<std::uint32_t>(conf::parse_number(item.substr(equals + 1), 0, kNoVal32).value_or(0));
  return 0;
}

}  // namespace

std::vector<std::string> plan_profile(exec::StepLaunch& plan, const StepSettings& settings, const conf::Config& config,
                                      std::string_view frequencies, std::uint32_t requested) {
  const conf::ProfileConf& site = settings.profile;
  if (!settings.influx && site.hdf5_directory.empty()) return {};
  const std::uint32_t by_default = settings.influx ? settings.influx->profile : site.hdf5_default;
  const std::uint32_t wanted = requested != 0 ? requested : by_default;
  std::vector<std::string> warnings;
  const auto interval = [&](std::uint32_t kind, std::string_view name, bool is_configured) -> std::uint32_t {
    if (!(wanted & kind)) return 0;
    const std::uint32_t seconds = kind == conf::kProfileTask
                                      ? plan.sample_interval_s
                                      : series_interval_s(name, frequencies, config.job_acct_gather_freq);
    if (is_configured && seconds != 0) return seconds;
    if (requested != 0 && requested != conf::kProfileAll)
      warnings.push_back(is_configured ? fmt::format("--profile needs --acctg-freq={}=SECONDS", name)
                                       : fmt::format("--profile: this cluster does not sample {} data", name));
    return 0;
  };
  plan.profile_interval_s = interval(conf::kProfileTask, "task", config.job_acct_gather_type != "jobacct_gather/none");
  exec::StepProfile profile{
      .energy_s = interval(conf::kProfileEnergy, "energy", !config.acct_gather_energy_type.ends_with("none")),
      .filesystem_s = interval(conf::kProfileLustre, "filesystem", site.lustre),
      .network_s = interval(conf::kProfileNetwork, "network", site.ofed_port != 0 || !site.interfaces.empty()),
      .user_name = plan.user.name,
      .gids = plan.user.gids};
  if ((plan.profile_interval_s | profile.energy_s | profile.filesystem_s | profile.network_s) != 0)
    plan.profile = std::move(profile);
  return warnings;
}

}  // namespace flurm::noded
