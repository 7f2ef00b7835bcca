// wire/msg/caller_id.hpp — `scontrol callerid` and pam_slurm_adopt: from which job of a node a connection comes.
#pragma once
#include <cstdint>
#include <string>

#include "codec/archive.hpp"
#include "wire/step_id.hpp"

namespace flurm::wire {

/// REQUEST_NETWORK_CALLERID, to the node that is the source.
struct CallerIdRequest {
  std::string ip_src, ip_dst;  ///< 16 bytes in network order; of IPv4 the first four count
  std::uint32_t port_src = 0, port_dst = 0;
  std::uint32_t af = 0;  ///< Linux's number of the family
  bool operator==(const CallerIdRequest&) const = default;
};
inline void fields(codec::Archive& ar, CallerIdRequest& m) {
  ar("ip_src", codec::bytes(m.ip_src));
  ar("ip_dst", codec::bytes(m.ip_dst));
  if (ar.kind() == codec::Kind::fuzz) {
    m.ip_src.resize(16);
    m.ip_dst.resize(16);
  }
  ar("port_src", m.port_src);
  ar("port_dst", m.port_dst);
  ar("af", m.af);
}

/// RESPONSE_NETWORK_CALLERID. The job is kNoVal32 where there is none.
struct CallerIdResponse {
  StepId step_id;
  std::uint32_t return_code = 0;
  std::string node_name;
  bool operator==(const CallerIdResponse&) const = default;
};
inline void fields(codec::Archive& ar, CallerIdResponse& m) {
  job_or_step_id(ar, m.step_id);
  ar("return_code", m.return_code);
  ar("node_name", m.node_name);
}

}  // namespace flurm::wire
