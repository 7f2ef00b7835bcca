// handlers/audit/config_changes.cpp — see config_changes.hpp.
#include "handlers/audit/config_changes.hpp"

#include <set>

#include "fmt/ranges.h"
#include "state/audit/field_values.hpp"

namespace flurm::ctld {
namespace {

/// JobCompLoc can be a URL with a password.
void hide_credentials(std::string& value) {
  const std::size_t scheme = value.find("://"), at = value.rfind('@');
  if (scheme != value.npos && at != value.npos && at > scheme) value.replace(scheme + 3, at - scheme - 3, "(hidden)");
}

state::audit::FieldValues shown_config(const Controller& c, const conf::Config& config) {
  auto values = state::audit::field_values(build_info(config, c.build_facts), wire::v26_05);
  values.erase("hash_val");
  for (auto& each : values) hide_credentials(each.second);
  return values;
}

std::set<std::string> changed_files(const std::map<std::string, std::string>& before,
                                    const std::map<std::string, std::string>& after) {
  std::set<std::string> names;
  for (const auto& [name, text] : before)
    if (!after.contains(name) || after.at(name) != text) names.insert(name);
  for (const auto& each : after)
    if (!before.contains(each.first)) names.insert(each.first);
  return names;
}

}  // namespace

std::shared_ptr<const state::audit::Request> audit_of_reconfiguration(const Controller& c, const LoadedFiles& previous,
                                                                      state::audit::Origin origin) {
  state::audit::Item cluster{
      state::audit::Kind::cluster, c.config->cluster_name,
      state::audit::field_changes(shown_config(c, *previous.config), shown_config(c, *c.config))};
  if (const auto files = changed_files(previous.texts, c.files); !files.empty())
    cluster.changes.insert(cluster.changes.begin(), {"changed_files", "", fmt::format("{}", fmt::join(files, ","))});
  return std::make_shared<const state::audit::Request>(
      state::audit::Request{.origin = std::move(origin), .items = {std::move(cluster)}});
}

std::shared_ptr<const state::audit::Request> audit_of_start() {
  return std::make_shared<const state::audit::Request>(
      state::audit::Request{.origin = {.via = "start", .privileged = true}});
}

}  // namespace flurm::ctld
