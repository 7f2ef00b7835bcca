// daemon/port.cpp — see port.hpp.
#include "daemon/port.hpp"

#include <arpa/inet.h>
#include <dirent.h>
#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>
#include <array>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cinttypes>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <set>

#include "base/words.hpp"
#include "exec/fd.hpp"
#include "io/host_address.hpp"

namespace flurm::daemon {
namespace {

constexpr int kTries = 20, kPauseUs = 100'000;

/// errno of what a listener would get; 0: it is free.
int try_address(int family, const std::string& host, std::uint16_t port) {
  sockaddr_storage address{};
  address.ss_family = static_cast<sa_family_t>(family);
  void* place = nullptr;
  socklen_t size = 0;
  if (family == AF_INET6) {
    auto& six = reinterpret_cast<sockaddr_in6&>(address);
    six.sin6_port = htons(port);
    place = &six.sin6_addr;
    size = sizeof six;
  } else {
    auto& four = reinterpret_cast<sockaddr_in&>(address);
    four.sin_port = htons(port);
    place = &four.sin_addr;
    size = sizeof four;
  }
  if (!host.empty() && inet_pton(family, host.c_str(), place) != 1) return EAFNOSUPPORT;
  const int fd = socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return errno;
  const int yes = 1;
  setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  const int error = bind(fd, reinterpret_cast<const sockaddr*>(&address), size) == 0 ? 0 : errno;
  close(fd);
  return error;
}

int try_port(const std::string& host, std::uint16_t port) {
  const int six = try_address(AF_INET6, host, port);
  return six == 0 || six == EADDRINUSE ? six : try_address(AF_INET, host, port);
}

/// Inodes of the sockets that listen there.
std::set<std::uint64_t> listeners(std::uint16_t port) {
  constexpr unsigned kListens = 10;
  std::set<std::uint64_t> out;
  for (const char* table : {"/proc/net/tcp", "/proc/net/tcp6"}) {
    std::ifstream in(table);
    for (std::string line; std::getline(in, line);) {
      unsigned local = 0, state = 0;
      std::uint64_t inode = 0;
      if (std::sscanf(line.c_str(), "%*d: %*[0-9A-Fa-f]:%x %*[0-9A-Fa-f]:%*x %x %*s %*s %*s %*d %*d %" SCNu64, &local,
                      &state, &inode) == 3 &&
          local == port && state == kListens)
        out.insert(inode);
    }
  }
  return out;
}

bool has_one_of(const std::filesystem::path& process, const std::set<std::uint64_t>& inodes) {
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(process / "fd", error)) {
    std::uint64_t inode = 0;
    const std::string target = std::filesystem::read_symlink(entry.path(), error).string();
    if (std::sscanf(target.c_str(), "socket:[%" SCNu64, &inode) == 1 && inodes.contains(inode)) return true;
  }
  return false;
}

/// "slurmctld (process 12)", and what makes it go.
std::string holder(std::uint16_t port) {
  constexpr std::array kServices = {"slurmctld", "slurmd", "slurmdbd", "flurmctld", "flurmnd", "flurmdbd"};
  const std::set<std::uint64_t> inodes = listeners(port);
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator("/proc", error)) {
    const std::string pid = entry.path().filename().string();
    if (!std::ranges::all_of(pid, [](char c) { return c >= '0' && c <= '9'; })) continue;
    if (!has_one_of(entry.path(), inodes)) continue;
    std::string name;
    std::ifstream comm(entry.path() / "comm");
    std::getline(comm, name);
    const bool is_service = std::ranges::find(kServices, name) != kServices.end();
    // flurmctld may be installed under Slurm's name.
    const std::string program = std::filesystem::read_symlink(entry.path() / "exe", error).filename().string();
    const bool is_slurmctld = name == "slurmctld" && !program.starts_with("flurm");
    return fmt::format("{} (process {}): stop it first{}{}", name, pid,
                       is_service ? fmt::format(" with 'systemctl stop {}' or 'kill {}'", name, pid) : "",
                       is_slurmctld ? ". To keep its jobs, run 'flurm migrate take-over' instead" : "");
  }
  return "another process: stop it first";
}

}  // namespace

Result<void> check_port(const std::string& host, std::uint16_t port) {
  int error = try_port(host, port);
  for (int tries = 1; error == EADDRINUSE && tries < kTries; ++tries) {
    usleep(kPauseUs);
    error = try_port(host, port);
  }
  if (error == EADDRINUSE) return fail(Errc::einval, "port {} is in use by {}", port, holder(port));
  if (error != 0)
    return fail(Errc::io, "cannot listen on {}:{}: {}", host.empty() ? "*" : host, port, std::strerror(error));
  return {};
}

bool is_this_host(const std::string& name) {
  char own[256] = "";
  gethostname(own, sizeof own - 1);
  const auto without_domain = [](std::string_view host) { return host.substr(0, host.find('.')); };
  if (name == "localhost" || same_word(without_domain(name), without_domain(own))) return true;
  const addrinfo hints{.ai_socktype = SOCK_STREAM};
  addrinfo* found = nullptr;
  if (getaddrinfo(name.c_str(), nullptr, &hints, &found) != 0) return false;
  bool is_local = false;
  for (const addrinfo* each = found; each != nullptr && !is_local; each = each->ai_next) {
    const exec::Fd probe(socket(each->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
    is_local = probe && bind(probe.get(), each->ai_addr, each->ai_addrlen) == 0;
  }
  freeaddrinfo(found);
  return is_local;
}

Result<std::string> host_address() {
  std::array<char, NI_MAXHOST> name{};
  gethostname(name.data(), name.size() - 1);
  auto address = io::numeric_address(name.data());
  if (!address) return fail(Errc::io, "CommunicationParameters: {}", address.error().text);
  return address;
}

}  // namespace flurm::daemon
