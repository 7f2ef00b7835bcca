// io/users_host.cpp — see users_host.hpp.
#include "io/users_host.hpp"

#include <arpa/inet.h>
#include <netdb.h>

#include <deque>
#include <map>

#include "io/event.hpp"
#include "io/worker.hpp"

namespace flurm::io {
namespace {

/// Is given the address that another has found, or none when its own turn has come.
using Turn = OneShot<std::optional<std::string>>;
/// By user, while a name of his is looked up: those that wait.
thread_local std::map<std::uint32_t, std::deque<std::pair<std::string, Turn>>> lines;

/// Blocks. IPv4 where there is one, as connect_tcp() chooses.
Result<std::string> numeric_address(const std::string& host) {
  addrinfo hints{}, *list = nullptr;
  hints.ai_socktype = SOCK_STREAM;
  char text[NI_MAXHOST] = "";
  int status = getaddrinfo(host.c_str(), nullptr, &hints, &list);
  if (status == 0) {
    const addrinfo* chosen = list;
    for (const addrinfo* each = list->ai_next; each && chosen->ai_family != AF_INET; each = each->ai_next)
      if (each->ai_family == AF_INET) chosen = each;
    status = getnameinfo(chosen->ai_addr, chosen->ai_addrlen, text, sizeof text, nullptr, 0, NI_NUMERICHOST);
    freeaddrinfo(list);
  }
  if (status != 0)
    return fail(Errc::communications_connection, "cannot resolve host {}: {}", host, gai_strerror(status));
  return text;
}

}  // namespace

Task<Result<std::string>> look_up_users_host(Loop& loop, std::string host, std::uint32_t uid, Deadline deadline) {
  in6_addr bytes{};
  if (inet_pton(AF_INET, host.c_str(), &bytes) == 1 || inet_pton(AF_INET6, host.c_str(), &bytes) == 1) co_return host;
  if (!lines.try_emplace(uid).second) {
    const Turn turn(loop);
    lines[uid].emplace_back(host, turn);
    auto waiting = turn.wait(Deadline::never());
    const auto shared = co_await waiting;
    if (shared && *shared) co_return **shared;
  }
  auto work = on_slow_worker(loop, [&host, late = deadline.left_ms() == 0]() -> Result<std::string> {
    if (late)
      return fail(Errc::timed_out, "cannot resolve host {}: timed out waiting for this user's earlier lookups", host);
    return numeric_address(host);
  });
  Result<std::string> address = co_await work;
  auto& line = lines[uid];
  // News for one srun come several at once, and should reach it together.
  for (; address && !line.empty() && line.front().first == host; line.pop_front()) line.front().second.set(*address);
  if (line.empty()) {
    lines.erase(uid);
  } else {
    const Turn next = line.front().second;
    line.pop_front();
    next.set({});
  }
  co_return address;
}

}  // namespace flurm::io
