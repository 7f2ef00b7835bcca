// cli/layout.cpp — see layout.hpp.
#include "cli/layout.hpp"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <map>

#include "auth/users.hpp"
#include "cli/local.hpp"
#include "conf/lines.hpp"
#include "conf/values.hpp"
#include "daemon/path_walk.hpp"
#include "exec/fd.hpp"

namespace flurm::cli {
namespace {

namespace fs = std::filesystem;

sockaddr_in socket_address(std::uint16_t port, const std::string& host) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  inet_pton(AF_INET, host.c_str(), &address.sin_addr);
  return address;
}

/// The owner of a cluster's files decides which programs it runs. Root trusts the user who called sudo.
Result<void> check_owner(const std::string& path, uid_t owner) {
  const char* sudo_uid = std::getenv("SUDO_UID");
  if (owner == 0 || owner == geteuid() || (sudo_uid != nullptr && std::to_string(owner) == sudo_uid)) return {};
  return fail(Errc::eperm, "{} belongs to {}; run the command as that user, or choose another directory with --dir",
              path, auth::user_name(owner));
}

/// `owner` is null for a directory that stays ours.
Result<void> make_folder(const std::string& path, mode_t mode, const auth::User* owner = nullptr) {
  if (mkdir(path.c_str(), mode) != 0 && errno != EEXIST)
    return fail(Errc::io, "cannot create {}: {}", path, std::strerror(errno));
  FLURM_TRY(const daemon::WalkedPath walked, daemon::walk_path(path));
  if (!walked.rest.empty()) return fail(Errc::io, "{} is not a directory", path);
  if (owner == nullptr) FLURM_TRY_VOID(check_owner(path, walked.owner));
  const exec::Fd directory(openat(walked.directory.get(), ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  // The umask must not hide the cluster from the users it is for.
  if (!directory || fchmod(directory.get(), mode) != 0)
    return fail(Errc::io, "cannot set the permissions of {}: {}", path, std::strerror(errno));
  return owner != nullptr ? give_to(*owner, directory.get(), path) : Result<void>();
}

}  // namespace

std::string controller_name(const Settings& settings, int i) {
  return settings.controllers == 1 ? "flurmctld" : "ctl" + std::to_string(i);
}

std::string loopback_address(int i) { return "127.0.0." + std::to_string(i); }

std::string local_cluster_name(int member) { return member == 1 ? "local" : "local" + std::to_string(member); }

Layout first_member(const Layout& layout, const Settings& settings) {
  return settings.member == 1 ? layout : Layout{fs::path(layout.dir).parent_path().string()};
}

std::string default_local_dir() {
  if (geteuid() == 0) {
    // /var/lib/flurm must belong to SlurmUser, so only clusters of earlier releases are below it.
    return access("/var/lib/flurm/local/etc/local.conf", F_OK) == 0 ? "/var/lib/flurm/local" : "/var/lib/flurm-local";
  }
  if (const char* state = std::getenv("XDG_STATE_HOME"); state != nullptr && state[0] == '/')
    return std::string(state) + "/flurm/local";
  const char* home = std::getenv("HOME");
  return std::string(home != nullptr ? home : "/tmp") + "/.local/state/flurm/local";
}

Result<Layout> open_layout(const std::string& dir, bool create) {
  const std::string wanted = dir.empty() ? default_local_dir() : dir;
  std::error_code error;
  if (create) fs::create_directories(wanted, error);
  if (error) return fail(Errc::io, "cannot create {}: {}", wanted, error.message());
  const fs::path absolute = fs::canonical(wanted, error);
  if (error) return fail(Errc::io, "no cluster in {}; start one with: flurm local up --dir {}", wanted, wanted);
  Layout layout{absolute.string()};
  if (create) {
    FLURM_TRY(const daemon::WalkedPath walked, daemon::walk_path(layout.dir));
    FLURM_TRY_VOID(check_owner(layout.dir, walked.owner));
    if (!walked.is_fixed && geteuid() == 0)
      fmt::print(stderr, "flurm: warning: another user can replace {}, and so run programs as root\n", layout.dir);
  }
  if (layout.munge_socket().size() >= sizeof(sockaddr_un{}.sun_path))
    return fail(Errc::io, "the path {} is too long for the MUNGE socket; choose a shorter one with --dir", layout.dir);
  if (layout.dir.find_first_of(" \t\n\"#\\,") != std::string::npos)
    return fail(Errc::io,
                "the path {} contains whitespace or one of \" # \\ , which slurm.conf does not allow; choose another "
                "directory with --dir",
                layout.dir);
  return layout;
}

Result<void> give_to(const auth::User& owner, int fd, const std::string& path) {
  if (owner.uid == geteuid() || fchown(fd, owner.uid, owner.gid) == 0) return {};
  return fail(Errc::io, "cannot change the owner of {} to {}: {}", path, owner.name, std::strerror(errno));
}

Result<void> create_folders(const Layout& layout, const Settings& settings) {
  FLURM_TRY(const auth::User owner, auth::find_user(settings.slurm_user));
  if (auto done = make_folder(layout.dir, 0755); !done) return done;
  for (const char* name : {"etc", "munge", "log", "run", "spool", "state"}) {
    const std::string path = layout.dir + "/" + name;
    const std::string_view folder = name;
    const bool is_controllers = folder == "log" || folder == "run" || folder == "state";
    FLURM_TRY_VOID(make_folder(path, folder == "state" ? 0700 : 0755, is_controllers ? &owner : nullptr));
  }
  for (int i = 1; i <= settings.nodes; ++i)
    if (auto done = make_folder(layout.dir + "/spool/n" + std::to_string(i), 0755); !done) return done;
  return {};
}

Result<Settings> load_settings(const Layout& layout) {
  auto text = exec::read_file(layout.settings(), 65536);
  if (!text) return fail(Errc::io, "no cluster in {}; start one with: flurm local up --dir {}", layout.dir, layout.dir);
  Settings settings;
  std::vector<conf::Diagnostic> problems;
  auto none = [](const std::string&) -> Result<std::string> {
    return fail(Errc::io, "Include is not supported in this file");
  };
  for (const conf::Line& line : conf::read_lines(*text, layout.settings(), none, problems).lines) {
    const auto& [key, value] = line.pairs[0];
    if (key == "SlurmUser") settings.slurm_user = value;
    if (key == "Accounting") settings.dbd = value == "yes";
    const auto number = [&line](std::uint16_t most) {
      return static_cast<std::uint16_t>(conf::parse_number(line.pairs[0].value, 1, most).value_or(0));
    };
    if (key == "Controllers") settings.controllers = number(kControllersMax);
    if (key == "Nodes") settings.nodes = number(1000);
    if (key == "FirstPort") settings.first_port = number(65535);
    if (key == "Clusters") settings.clusters = number(kLocalClustersMax);
    if (key == "Joined") settings.joined = number(kLocalClustersMax);
    if (key == "Member") settings.member = number(kLocalClustersMax);
    if (key == "SharedDbdPort") settings.shared_dbd_port = number(65535);
  }
  if (!problems.empty() || settings.nodes == 0 || settings.controllers == 0 || settings.first_port == 0 ||
      settings.clusters == 0 || settings.member == 0 || settings.slurm_user.empty())
    return fail(Errc::corrupt, "{} is corrupt; delete it and run 'flurm local up' again", layout.settings());
  return settings;
}

Result<void> save_settings(const Layout& layout, const Settings& settings) {
  std::string text = fmt::format(
      "# Written by `flurm local up`.\nControllers={}\nNodes={}\nFirstPort={}\nSlurmUser={}\nAccounting={}\n",
      settings.controllers, settings.nodes, settings.first_port, settings.slurm_user, settings.dbd ? "yes" : "no");
  if (settings.clusters > 1) text += fmt::format("Clusters={}\nJoined={}\n", settings.clusters, settings.joined);
  if (settings.member > 1)
    text += fmt::format("Member={}\nSharedDbdPort={}\n", settings.member, settings.shared_dbd_port);
  return exec::replace_file(layout.settings(), text, 0644);
}

bool port_free(std::uint16_t port, const std::string& host) {
  const exec::Fd fd(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const int on = 1;
  setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  sockaddr_in address = socket_address(port, host);
  return bind(fd.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) == 0 && listen(fd.get(), 1) == 0;
}

bool port_answers(std::uint16_t port, const std::string& host) {
  const exec::Fd fd(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in address = socket_address(port, host);
  return connect(fd.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) == 0;
}

namespace {

/// Binds an abstract socket that is named after the block of ports. Empty if another process has it.
exec::Fd claim_ports(int first) {
  exec::Fd fd(socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  const std::string name = fmt::format("flurm local, ports from {}", first);
  name.copy(address.sun_path + 1, sizeof address.sun_path - 1);
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + name.size());
  if (fd && bind(fd.get(), reinterpret_cast<const sockaddr*>(&address), size) != 0) fd.reset();
  return fd;
}

/// On all addresses: a single controller listens on all, and several listen on 127.0.0.1, 127.0.0.2 and so on.
bool ports_free(int first) {
  constexpr int kProbed[] = {0, 1, 2, 3, 4, 5, 6, 7, kLinkPortOffset, kHttpPortOffset, kDbdPortOffset};
  return std::ranges::all_of(
      kProbed, [first](int offset) { return port_free(static_cast<std::uint16_t>(first + offset), "0.0.0.0"); });
}

}  // namespace

Result<std::uint16_t> choose_ports(const Layout& layout) {
  // Below the kernel's range for outgoing connections (32768 and up), or one of those could be in the way.
  constexpr int kFirst = 12000, kBlocks = 20;
  // Held until this process exits, so that clusters that start at the same time choose different ports.
  static std::map<int, exec::Fd> claims;
  std::uint64_t hash = 14695981039346656037U;
  for (char c : layout.dir) hash = (hash ^ static_cast<unsigned char>(c)) * 1099511628211U;
  for (int i = 0; i < kBlocks; ++i) {
    const auto port = static_cast<std::uint16_t>(
        kFirst + static_cast<int>((hash + static_cast<unsigned>(i)) % kBlocks) * kPortsPerCluster);
    // Before probing: a cluster that is starting there would take the probe's socket for its own daemon.
    exec::Fd claim = claim_ports(port);
    if ((!claim && !claims.contains(port)) || !ports_free(port)) continue;
    claims.try_emplace(port, std::move(claim));
    return port;
  }
  return fail(Errc::io, "no free ports between {} and {}", kFirst, kFirst + kBlocks * kPortsPerCluster);
}

Result<FolderLock> FolderLock::take(const Layout& layout) {
  FLURM_TRY(exec::Fd file, daemon::open_walked_file(layout.lock(), O_RDWR | O_CREAT, 0600));
  const int fd = file.release();
  FolderLock lock(fd);
  if (flock(fd, LOCK_EX) != 0) return fail(Errc::io, "cannot lock {}: {}", layout.lock(), std::strerror(errno));
  return lock;
}

FolderLock::~FolderLock() {
  if (fd_ >= 0) close(fd_);
}

}  // namespace flurm::cli
