// cli/recover.cpp — see recover.hpp.
#include "cli/recover.hpp"

#include <algorithm>
#include <cstdio>
#include <vector>

#include "cli/control.hpp"
#include "conf/lines.hpp"
#include "fmt/ranges.h"
#include "replicated_log/recovery.hpp"

namespace flurm::cli {
namespace {

/// "ctl1@10.0.0.1:9101" is ctl1.
std::string name_of(const replog::Member& member) { return member.address.substr(0, member.address.find('@')); }

bool is_among(const std::string& name, const std::vector<std::string>& names) {
  return std::ranges::any_of(names, [&](const std::string& each) { return conf::same_word(each, name); });
}

/// Some controller says that one leads, and a majority is there.
bool others_go_on(const Site& site) {
  return std::ranges::any_of(site.hosts, [&](const std::string& host) {
    const auto page = http_get(host, site.http_port, "/api/cluster/status");
    auto fields = page ? read_fields(*page) : fail(page.error());
    return fields && (*fields)["quorum"] == "true";
  });
}

}  // namespace

Result<void> recover_cluster(const RecoverOptions& options) {
  FLURM_TRY(const replog::Survivor survivor, replog::look_at_survivor(options.data_dir));
  std::vector<std::string> all, left, lost;
  std::vector<std::uint64_t> kept;
  std::string own;
  for (const replog::Member& member : survivor.members) {
    const std::string& name = all.emplace_back(name_of(member));
    if (member.id == survivor.self) own = name;
    const bool stays = member.id == survivor.self || is_among(name, options.with);
    (stays ? left : lost).push_back(name);
    if (stays) kept.push_back(member.id);
  }
  for (const std::string& name : options.with)
    if (!is_among(name, all)) return fail(Errc::einval, "--with: '{}' is none of the controllers {}", name, fmt::join(all, ", "));
  fmt::print(
      "The log of {} ends with entry {}. Only this is left: what other controllers ({}) acknowledged and it\n"
      "never got is lost. Jobs may be missing or appear as they were earlier; nodes end what no job is known for.\n"
      "Of several controllers that are left, choose the one whose log goes furthest (flurm log list --data DIR),\n"
      "do this there alone, and name the others with --with.\n"
      "Afterwards {} {} own. Never start another one with its old directory: they would be\n"
      "a second cluster for the same nodes. Empty those directories, then: flurm cluster add NAME.\n",
      own, survivor.last, fmt::join(lost, ", "), fmt::join(left, ", "),
      left.size() > 1 ? "are a cluster of their" : "is a cluster of its");
  if (!options.yes) return fail(Errc::einval, "nothing was changed; --yes does it");
  FLURM_TRY_VOID(replog::recover(options.data_dir, kept));
  fmt::print("{} {}.\n", fmt::join(left, ", "),
             left.size() > 1 ? "are the controllers now; start them" : "is the only controller now; start it");
  return {};
}

Result<void> rebuild_controller(const RebuildOptions& options) {
  FLURM_TRY(const Site site, find_site(options.local_dir));
  if (!others_go_on(site))
    return fail(Errc::einval,
                "the other controllers are no majority, so this log may be all there is: see flurm cluster recover");
  FLURM_TRY(const std::string kept, replog::begin_anew(options.data_dir));
  fmt::print("The old files are in {}. Start the controller: it gets everything from the others.\n", kept);
  return {};
}

}  // namespace flurm::cli
