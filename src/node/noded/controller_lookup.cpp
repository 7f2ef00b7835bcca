// noded/controller_lookup.cpp — see controller_lookup.hpp. The record's layout is in RFC 2782.
#include "noded/controller_lookup.hpp"

#include <arpa/nameser.h>
#include <resolv.h>

#include <algorithm>
#include <array>
#include <map>
#include <vector>

#include "fmt/format.h"

namespace flurm::noded {

std::string controllers_from_dns() {
  constexpr int kPortAt = 4, kTargetAt = 6;
  std::vector<unsigned char> response(NS_MAXMSG);
  const int size = res_search("_slurmctld._tcp", ns_c_in, ns_t_srv, response.data(), NS_MAXMSG);
  ns_msg message{};
  if (size < 0 || ns_initparse(response.data(), std::min(size, NS_MAXMSG), &message) != 0) return {};
  std::multimap<unsigned, std::string> by_priority;
  for (int i = 0; i < ns_msg_count(message, ns_s_an); ++i) {
    ns_rr record{};
    std::array<char, NS_MAXDNAME> host{};
    if (ns_parserr(&message, ns_s_an, i, &record) != 0 || record.type != ns_t_srv || record.rdlength <= kTargetAt ||
        dn_expand(ns_msg_base(message), ns_msg_end(message), record.rdata + kTargetAt, host.data(), NS_MAXDNAME) < 0)
      continue;
    by_priority.emplace(ns_get16(record.rdata), fmt::format("{}:{}", host.data(), ns_get16(record.rdata + kPortAt)));
  }
  std::string servers;
  for (const auto& [priority, server] : by_priority) servers += (servers.empty() ? "" : ",") + server;
  return servers;
}

}  // namespace flurm::noded
