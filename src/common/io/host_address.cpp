// io/host_address.cpp — see host_address.hpp.
#include "io/host_address.hpp"

#include <array>
#include <atomic>

namespace flurm::io {
namespace {

std::atomic<int> preferred_family = AF_INET;

}  // namespace

void prefer_ipv6(bool is_preferred) { preferred_family = is_preferred ? AF_INET6 : AF_INET; }

const addrinfo& preferred_address(const addrinfo& list) {
  const addrinfo* chosen = &list;
  while (chosen && chosen->ai_family != preferred_family) chosen = chosen->ai_next;
  return *(chosen ? chosen : &list);
}

Result<std::string> numeric_address(const std::string& host) {
  addrinfo hints{}, *list = nullptr;
  hints.ai_socktype = SOCK_STREAM;
  std::array<char, NI_MAXHOST> text{};
  int status = getaddrinfo(host.c_str(), nullptr, &hints, &list);
  if (status == 0) {
    const addrinfo& chosen = preferred_address(*list);
    status = getnameinfo(chosen.ai_addr, chosen.ai_addrlen, text.data(), NI_MAXHOST, nullptr, 0, NI_NUMERICHOST);
    freeaddrinfo(list);
  }
  if (status != 0)
    return fail(Errc::communications_connection, "cannot resolve host {}: {}", host, gai_strerror(status));
  return text.data();
}

}  // namespace flurm::io
