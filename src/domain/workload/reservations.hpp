// workload/reservations.hpp — reservations from the output of scontrol or sacctmgr.
#pragma once
#include "base/result.hpp"
#include "base/time_zone.hpp"
#include "workload/workload.hpp"

namespace flurm::workload {

inline constexpr std::string_view kReservationFormat = "Name,Start,End,Flags,NodeName,TRES";

struct Reservation {
  std::string name, nodes, licenses;
  TimeS start, end;
  std::uint64_t flags = 0;  ///< model::resv_flag
  std::uint64_t cpus = 0;   ///< 0: unknown
};

/// Reads `scontrol show reservation` or `sacctmgr -P show reservation`. Errors: einval.
Result<std::vector<Reservation>> read_reservations(std::string_view text, TimeZone zone, Notes& notes);

/// Accounting has one record per occurrence. Gives each a unique name, and makes each job name the one that it ran in,
/// or none if that is unknown.
void bind_reservations(std::vector<Reservation>& reservations, Workload& workload);

}  // namespace flurm::workload
