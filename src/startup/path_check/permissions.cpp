// path_check/permissions.cpp — see permissions.hpp.
#include "path_check/permissions.hpp"

#include <grp.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <set>

#include "base/log.hpp"
#include "exec/spawn.hpp"
#include "exec/trusted_path.hpp"

namespace flurm::path_check {
namespace {

using Rule = ConfiguredPath::Rule;

constexpr std::size_t kFindingsMax = 100;

bool has_own_group(const auth::User& user) {
  std::array<char, 4096> buffer{};  // a group that needs more is not one user's
  group entry{};
  group* found = nullptr;
  return getgrgid_r(user.gid, &entry, buffer.data(), buffer.size(), &found) == 0 && found != nullptr &&
         user.name == entry.gr_name;
}

std::string why_users_can_create(const std::filesystem::path& missing, const exec::AlsoTrusted& trusted) {
  for (std::filesystem::path above = missing.parent_path();; above = above.parent_path()) {
    const auto resolved = exec::resolve_path(above, trusted);
    if (resolved && !resolved->weakness.empty()) return resolved->weakness;
    if (resolved) return exec::why_others_can_write(above, resolved->about, trusted);
    if (errno != ENOENT || above == above.parent_path()) return {};
  }
}

std::string describe_problem(const std::string& path, Rule rule, const exec::AlsoTrusted& trusted) {
  const auto resolved = exec::resolve_path(path, trusted);
  if (!resolved) {
    const bool is_needed = errno == ENOENT && (rule == Rule::not_writable || rule == Rule::may_be_sticky);
    const std::string why = is_needed ? why_users_can_create(path, trusted) : "";
    return why.empty() ? "" : fmt::format("users can create {}, because {}", path, why);
  }
  struct stat about = resolved->about;
  if (!S_ISREG(about.st_mode) && !S_ISDIR(about.st_mode)) return {};  // such as /dev/null
  if (rule == Rule::not_readable && (about.st_mode & S_IROTH) != 0)
    return fmt::format("all users can read the secret in {}: run chmod 600 on it, and change the secret", path);
  if (rule == Rule::may_be_sticky && (about.st_mode & S_ISVTX) != 0) about.st_mode &= ~mode_t{S_IWGRP | S_IWOTH};
  const std::string why =
      resolved->weakness.empty() ? exec::why_others_can_write("it", about, trusted) : resolved->weakness;
  return why.empty() ? "" : fmt::format("users can change {}, because {}", path, why);
}

}  // namespace

std::vector<Finding> check_paths(const std::vector<ConfiguredPath>& paths, const auth::User& slurm_user) {
  exec::AlsoTrusted trusted{.uid = slurm_user.uid, .gids = {0}};
  if (slurm_user.uid != 0 && has_own_group(slurm_user)) trusted.gids.push_back(slurm_user.gid);
  if (geteuid() != 0 && geteuid() != slurm_user.uid)
    if (const auth::User self = auth::this_user(); has_own_group(self)) trusted.gids.push_back(self.gid);
  std::vector<Finding> findings;
  for (const ConfiguredPath& configured : paths) {
    if (!configured.pattern.starts_with('/')) continue;
    std::vector<std::string> matches = exec::matching_paths(configured.pattern);
    // Whoever can add a file that matches need not change any.
    if (const std::size_t wildcard = configured.pattern.find_first_of("*?["); wildcard != std::string::npos)
      matches.push_back(
          configured.pattern.substr(0, std::max<std::size_t>(configured.pattern.rfind('/', wildcard), 1)));
    for (const std::string& path : matches) {
      Finding finding{configured.key, describe_problem(path, configured.rule, trusted)};
      if (!finding.text.empty() && findings.size() < kFindingsMax && std::ranges::count(findings, finding) == 0)
        findings.push_back(std::move(finding));
    }
  }
  return findings;
}

std::vector<std::string> keys_of(const std::vector<Finding>& findings) {
  std::set<std::string> keys;
  for (const Finding& finding : findings) keys.insert(finding.key);
  return {keys.begin(), keys.end()};
}

void log_findings(const std::vector<Finding>& findings) {
  for (const Finding& finding : findings)
    log(Level::warn, "conf.unsafe_permissions", {{"key", finding.key}, {"problem", finding.text}});
}

}  // namespace flurm::path_check
