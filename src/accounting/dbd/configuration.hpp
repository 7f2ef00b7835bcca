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
    conf::Exemptions exemptions{};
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

  /// Reads the file again, without putting it into force. Call it as SlurmUser. Errors: those of load_settings() and
  /// check_permissions().
  Result<Values> reread(const std::string& path) const;
  /// The settings whose permissions made the last reread() fail, or else wire::kRejectedConfiguration if it failed.
  std::vector<std::string> unsafe_keys() const {
    std::lock_guard lock(mutex_);
    return unsafe_keys_;
  }

 private:
  mutable std::mutex mutex_;
  std::shared_ptr<const Values> values_;
  mutable std::vector<std::string> unsafe_keys_;
};

/// Reads the file as load_configuration() does. Errors: io, einval (also for a rule that cannot be enforced).
Result<Settings::Values> load_settings(const std::string& path);
/// Errors: eperm (users can change a configured path or read the password, or a program cannot run).
Result<void> check_permissions(const Settings::Values& values, const auth::User& slurm_user);
/// Blocks on the name service. Errors: einval (the SQLite database belongs to another host).
Result<void> check_host(const conf::SlurmdbdConf& conf);

}  // namespace flurm::dbd
