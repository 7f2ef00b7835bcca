// acct/breach.hpp — a limit that a job would go beyond, for the explanation of why it waits.
#pragma once
#include <cstdint>
#include <string>

namespace flurm::acct {

struct Breach {
  std::uint32_t reason = 0;  ///< acct/limit_reason.hpp
  std::string text;          ///< "Account lab has GrpTRES=cpu=16"
  std::uint64_t scope = 0;   ///< scope_key() of the jobs that count against it
  std::uint64_t used = 0, wanted = 0;
};

}  // namespace flurm::acct
