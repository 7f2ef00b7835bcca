// http_api/config_versions.cpp — see config_versions.hpp.
#include "http_api/config_versions.hpp"

#include <ranges>

#include "base/time_zone.hpp"
#include "fmt/ranges.h"

namespace flurm::api {

Report config_versions(const state::ConfigHistory& history) {
  constexpr const char* kRow = "{:<8} {:<19}  {:<12} {:<16} {:<12} {}\n";
  Json versions = Json::list();
  std::string text = fmt::format(kRow, "VERSION", "TIME", "USER", "ACT", "CONTROLLER", "CHANGED FILES");
  for (const auto& version : history.versions | std::views::reverse) {
    Json changed = Json::list();
    for (const std::string& name : version->changed) changed.add(name);
    versions.add(Json::object()
                     .set("version", version->number)
                     .set("time", version->time)
                     .set("user", version->user)
                     .set("act", version->act)
                     .set("controller", version->controller)
                     .set("changed_files", changed));
    text += fmt::format(kRow, version->number, kLocalZone.text(version->time),
                        version->user.empty() ? "-" : printable(version->user), version->act, version->controller,
                        printable(fmt::format("{}", fmt::join(version->changed, ","))));
  }
  if (history.versions.empty()) text = fmt::format("{}\n", kNoConfigVersions);
  return {Json::object().set("in_force", history.number()).set("versions", versions), std::move(text)};
}

}  // namespace flurm::api
