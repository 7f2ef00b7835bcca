// noded/reporting/late_report.hpp — a report of a step's end that says, at each attempt, how late it is.
#pragma once
#include "io/clock.hpp"
#include "noded/context/peers.hpp"
#include "wire/end_delay.hpp"

namespace flurm::noded {

/// The clock of exec::StepEnd::ended_at.
inline TimeS monotonic_now() { return TimeS{static_cast<std::int64_t>(io::monotonic_ms() / 1000)}; }

/// `end`: by that clock; 0 if it is unknown.
template <class Report>
Outgoing with_end_delay(wire::MsgType type, Report report, TimeS end) {
  return {type, [report = std::move(report), end](std::uint16_t version) {
            Report sent = report;
            wire::set_end_delay(sent.jobacct, end, monotonic_now());
            return codec::pack(sent, version);
          }};
}

}  // namespace flurm::noded
