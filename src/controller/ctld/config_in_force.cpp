// ctld/config_in_force.cpp — see config_in_force.hpp.
#include "ctld/config_in_force.hpp"

#include "conf/restart_settings.hpp"

namespace flurm::ctld {

ConfigInForce::ConfigInForce(Controller& controller, const LoadedConfig& at_start, std::function<void()> on_change)
    : c_(controller), at_start_(at_start), on_change_(std::move(on_change)) {
  take(at_start);
}

void ConfigInForce::follow() {
  const state::ConfigHistory& history = c_.replica.configuration();
  const state::ConfigVersion* version = history.in_force();
  if (!version || readings_ == history.readings) return;
  const bool is_first = !std::exchange(readings_, history.readings);
  if (is_first && version->files == *c_.texts) return;
  const LoadedConfig loaded = site::load_stored(version->files);
  std::vector<conf::Diagnostic> problems = loaded.diagnostics;
  if (!site::cluster_settings(version->files, problems) || !loaded.config) {
    // Another release or build has accepted it.
    log(Level::error, "ctld.version_unusable",
        {{"version", version->number}, {"error", conf::first_error(problems, 0)}});
    return is_unusable_.set({fmt::format("controller {} cannot use version {} of the configuration (see its log)",
                                         c_.member_name, version->number),
                             health::Severity::unhealthy});
  }
  is_unusable_.clear();
  use(loaded);
}

void ConfigInForce::use(const LoadedConfig& loaded) {
  take(loaded);
  on_change_();
}

void ConfigInForce::take(const LoadedConfig& loaded) {
  as_written_ = loaded.config;
  auto config = std::make_shared<conf::Config>(*loaded.config);
  conf::keep_restart_settings(*at_start_.config, *config);
  c_.config = std::move(config);
  c_.files = loaded.files;
  c_.texts = std::make_shared<const model::ConfigFiles>(loaded.texts);
  c_.judges.reset();
  c_.info_cache.clear();

  std::vector<conf::Diagnostic> reported;
  conf::FlurmConf own = site::cluster_settings(loaded.texts, reported).value_or(conf::FlurmConf());
  c_.power_save_window = own.power_save_window;
  c_.web.url = std::move(own.web.url);
  c_.web.session_s = own.web.session_s;
  c_.web.idle_s = own.web.idle_s;
  c_.http_read = own.http_read;
  c_.lua = std::move(own.lua);
  c_.exemptions = std::move(own.exemptions);
  c_.backfill_policy = own.backfill;
  c_.default_qos_list = std::move(own.default_qos_list);
  c_.retry_rules = std::move(own.retry_rules);
  c_.recovery_policy = std::move(own.recovery_policy);

  cgroup_conf_.reset();
  if (const std::string* text = loaded.file("cgroup.conf"))
    if (auto parsed = conf::parse_cgroup_conf(*text, "cgroup.conf", conf::no_includes, reported))
      cgroup_conf_ = *parsed;
  c_.build_facts.cgroup_conf = cgroup_conf_ ? &*cgroup_conf_ : nullptr;
}

std::string ConfigInForce::waiting_settings(const conf::Config& config, const LoadedConfig& on_disk) const {
  std::string names = conf::settings_needing_restart(*at_start_.config, config, conf::Reader::controller);
  if (on_disk.stamps.empty()) return names;
  for (const std::string& key : model::differing_names(at_start_.host_settings, on_disk.host_settings))
    names += (names.empty() ? "" : ",") + key;
  return names;
}

}  // namespace flurm::ctld
