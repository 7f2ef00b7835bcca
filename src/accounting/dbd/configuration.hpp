// dbd/configuration.hpp — slurmdbd.conf from its file, what it says of the database, and how it changes under those who read it.
#pragma once
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "conf/other_conf.hpp"
#include "dbd/maintenance/purge.hpp"
#include "path_check/permissions.hpp"
#include "store/session.hpp"

namespace flurm::dbd {

/// Reads the file and what it includes; what is wrong with lines is logged. Errors: io, einval.
Result<conf::SlurmdbdConf> load_configuration(const std::string& path);
void log_diagnostics(const std::vector<conf::Diagnostic>& diagnostics);

store::Place place_of(const conf::SlurmdbdConf& conf);

/// What Parameters= has clients told when they connect: wire::PersistFlag.
std::uint16_t connection_flags(const conf::SlurmdbdConf& conf);

/// What is in force. Any thread; who asked keeps what he got while another takes its place.
class Settings {
 public:
  struct Values {
    conf::SlurmdbdConf conf;
    PurgeRules purge;
    std::vector<conf::Diagnostic> diagnostics;
    std::vector<path_check::ConfiguredPath> paths{};
    std::vector<std::string> unsafe_keys{};  ///< set by check_permissions()
  };
  explicit Settings(Values values) : values_(std::make_shared<const Values>(std::move(values))) {}

  std::shared_ptr<const Values> now() const {
    std::lock_guard lock(mutex_);
    return values_;
  }
  void replace(Values values) {
    auto made = std::make_shared<const Values>(std::move(values));
    std::lock_guard lock(mutex_);
    values_.swap(made);
  }

 private:
  mutable std::mutex mutex_;
  std::shared_ptr<const Values> values_;
};

/// Reads the file as load_configuration() does. Errors: io, einval (also an age that is none).
Result<Settings::Values> load_settings(const std::string& path);
/// Logs the configured paths that users can change or read. Call it as SlurmUser.
void check_permissions(Settings::Values& values);

}  // namespace flurm::dbd
