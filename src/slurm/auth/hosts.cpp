// auth/hosts.cpp — see hosts.hpp.
#include "auth/hosts.hpp"

#include <arpa/inet.h>
#include <netdb.h>
#include <sys/socket.h>

#include "base/lookup_cache.hpp"

namespace flurm::auth {
namespace {

std::string address_of(const std::string& peer) {
  const std::size_t colon = peer.rfind(':');
  std::string address = colon == peer.npos ? peer : peer.substr(0, colon);
  if (address.starts_with('[') && address.ends_with(']')) address = address.substr(1, address.size() - 2);
  return address;
}

/// Returns `last_name` if the name server fails.
std::string ask(const std::string& address, const std::string& last_name) {
  sockaddr_in v4{};
  sockaddr_in6 v6{};
  v4.sin_family = AF_INET;
  v6.sin6_family = AF_INET6;
  const sockaddr* socket = nullptr;
  socklen_t length = 0;
  if (inet_pton(AF_INET, address.c_str(), &v4.sin_addr) == 1) {
    socket = reinterpret_cast<const sockaddr*>(&v4);
    length = sizeof v4;
  } else if (inet_pton(AF_INET6, address.c_str(), &v6.sin6_addr) == 1) {
    socket = reinterpret_cast<const sockaddr*>(&v6);
    length = sizeof v6;
  }
  char name[NI_MAXHOST] = "";
  const int status = socket ? getnameinfo(socket, length, name, sizeof name, nullptr, 0, NI_NAMEREQD) : EAI_NONAME;
  if (status != 0) return status == EAI_AGAIN ? last_name : address;
  const std::string found = name;
  return found.substr(0, found.find('.'));
}

}  // namespace

struct Hosts::Cache {
  LookupCache<std::string, std::string> names{ExternalService("the name service for hosts (DNS)")};  // by address
};

Hosts::Hosts() : cache_(std::make_shared<Cache>()) {}

void Hosts::configure(std::uint32_t ttl_s, std::uint32_t timeout_ms) {
  cache_->names.configure({.ttl = std::chrono::seconds(ttl_s), .timeout = std::chrono::milliseconds(timeout_ms)});
  cache_->names.expire_all();
}

std::string Hosts::look_up(const std::string& peer) {
  const std::string address = address_of(peer);
  const auto lookup = [cache = cache_, address] { return ask(address, cache->names.peek(address).value_or(address)); };
  return cache_->names.get(address, lookup).value_or(address);
}

std::string Hosts::cached(const std::string& peer) const { return cache_->names.peek(address_of(peer)).value_or(""); }

}  // namespace flurm::auth
