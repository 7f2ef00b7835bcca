// stepd/names.cpp — see names.hpp.
#include "stepd/names.hpp"

#include <sys/socket.h>

#include <algorithm>

namespace flurm::stepd {
namespace {

/// Of users and groups: the one that is named, for a process of the step; all, for anybody; all, for such a process.
constexpr int kNamedForStep = 0, kAllForAnybody = 1, kAllForStep = 2;
/// Bits of a question for a host.
constexpr int kHostForAnybody = 1, kHostIpv4 = 2, kHostIpv6 = 4;

std::string no_password(std::uint16_t version) {
  return exec::counted_text(version == exec::slurm_socket::kOldest ? "x" : "*");
}

bool may_know(int mode, const std::function<bool()>& of_step) {
  return mode == kAllForAnybody || ((mode == kNamedForStep || mode == kAllForStep) && of_step());
}

std::string user_entry(exec::ValueReader& in, std::uint16_t version, const exec::StepLaunch& launch,
                       const std::function<bool()>& of_step) {
  const auto mode = in.value<int>();
  const auto uid = in.value<std::uint32_t>();
  const std::string name = in.text();
  const exec::Identity& user = launch.user;
  if (!in.whole() || !launch.names || (mode == kNamedForStep && uid != user.uid && name != user.name) ||
      !may_know(mode, of_step))
    return exec::values(0);
  return exec::values(1) + exec::counted_text(user.name) + no_password(version) + exec::values(user.uid, user.gid) +
         exec::counted_text(launch.names->gecos) + exec::counted_text(launch.names->home) +
         exec::counted_text(launch.names->shell);
}

std::string group_entries(exec::ValueReader& in, std::uint16_t version, const exec::StepLaunch& launch,
                          const std::function<bool()>& of_step) {
  const auto mode = in.value<int>();
  const auto gid = in.value<std::uint32_t>();
  const std::string name = in.text();
  if (!in.whole() || !launch.names) return exec::values(0);
  std::string entries;
  int count = 0;
  for (const exec::NamedGroup& group : launch.names->groups) {
    if (mode == kNamedForStep && (count != 0 || (gid != group.gid && name != group.name))) continue;
    entries += exec::counted_text(group.name) + no_password(version) + exec::values(group.gid) +
               exec::counted_text(launch.user.name);
    ++count;
  }
  return count != 0 && may_know(mode, of_step) ? exec::values(count) + entries : exec::values(0);
}

std::string host_entry(exec::ValueReader& in, const exec::StepLaunch& launch, const std::function<bool()>& of_step) {
  const auto mode = in.value<int>();
  const std::string name = in.text();
  if (!in.whole() || !launch.names) return exec::values(0);
  const auto host = std::ranges::find(launch.names->hosts, name, &exec::NamedHost::name);
  if (host == launch.names->hosts.end()) return exec::values(0);
  const bool ipv4 = host->address.size() == 4;
  if ((mode & (ipv4 ? kHostIpv4 : kHostIpv6)) == 0 || ((mode & kHostForAnybody) == 0 && !of_step()))
    return exec::values(0);
  const std::string aliases = exec::values(1) + exec::counted_text(name);
  return exec::values(1) + exec::counted_text(name) + aliases + exec::values(ipv4 ? AF_INET : AF_INET6) +
         exec::counted_text(host->address);
}

}  // namespace

std::string look_up_name(exec::SlurmRequest question, exec::ValueReader& in, std::uint16_t version,
                         const exec::StepLaunch& launch, const std::function<bool()>& of_step) {
  if (question == exec::SlurmRequest::user) return user_entry(in, version, launch, of_step);
  if (question == exec::SlurmRequest::group) return group_entries(in, version, launch, of_step);
  return host_entry(in, launch, of_step);
}

}  // namespace flurm::stepd
