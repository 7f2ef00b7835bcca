// cli/recover.cpp — see recover.hpp.
#include "cli/recover.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <vector>

#include "cli/control.hpp"
#include "conf/lines.hpp"
#include "daemon/path_walk.hpp"
#include "daemon/switch_user.hpp"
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
    const auto page = http_get(site, host, "/api/cluster/status");
    auto fields = page ? read_fields(*page) : fail(page.error());
    return fields && (*fields)["quorum"] == "true";
  });
}

/// The controller runs as the directory's owner, who controls every name in it.
Result<void> become_owner_of(const std::string& directory) {
  struct stat facts{};
  if (geteuid() != 0) return {};
  if (stat(directory.c_str(), &facts) != 0) return fail(Errc::einval, "{}: no Raft log found", directory);
  if (facts.st_uid == 0) {
    FLURM_TRY_VOID(daemon::walk_path(directory));
    return {};
  }
  const std::string uid = std::to_string(facts.st_uid);
  return daemon::switch_user(auth::find_user(uid).value_or(auth::User{uid, facts.st_uid, facts.st_gid}));
}

}  // namespace

Result<void> recover_cluster(const RecoverOptions& options) {
  FLURM_TRY_VOID(become_owner_of(options.data_dir));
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
    if (!is_among(name, all))
      return fail(Errc::einval, "--with: unknown controller '{}'; the controllers are {}", name, fmt::join(all, ", "));
  FLURM_TRY_VOID(replog::members_after_recovery(options.data_dir, survivor, kept));
  fmt::print(
      "The Raft log of {} ends with entry {}.\n"
      "Changes that it never received from the other controllers ({}) will be lost.\n"
      "Jobs may be missing or revert to an earlier state, and nodes will kill jobs that are no longer known.\n"
      "If several controllers survived, run this command only on the one with the highest last index\n"
      "(flurm log list --data DIR), and name the others with --with.\n"
      "After recovery, {} will be the only {}.\n"
      "Never start any other controller with its old data directory: it could form a second cluster\n"
      "that controls the same nodes. Empty those directories, then run 'flurm cluster add NAME'.\n",
      own, survivor.last, fmt::join(lost, ", "), fmt::join(left, ", "), left.size() > 1 ? "members" : "member");
  if (!options.yes) return fail(Errc::einval, "nothing was changed; add --yes to recover");
  FLURM_TRY_VOID(replog::recover(options.data_dir, kept));
  fmt::print("{} {}.\n", fmt::join(left, ", "),
             left.size() > 1 ? "are the controllers now; start them" : "is the only controller now; start it");
  return {};
}

Result<void> rebuild_controller(const RebuildOptions& options) {
  FLURM_TRY(const Site site, find_site(options.local_dir));
  if (!others_go_on(site))
    return fail(Errc::einval,
                "cannot rebuild: the other controllers have no quorum, so this may be the only copy of the state. "
                "Start them, or see 'flurm cluster recover --help'");
  FLURM_TRY_VOID(become_owner_of(options.data_dir));
  FLURM_TRY(const std::string kept, replog::begin_anew(options.data_dir));
  fmt::print("The old files are in {}. Start the controller: it will copy the state from the leader.\n", kept);
  return {};
}

}  // namespace flurm::cli
