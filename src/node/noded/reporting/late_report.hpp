// noded/reporting/late_report.hpp — a report of a step's end that says, at each attempt, how late it is.
#pragma once
#include "io/clock.hpp"
#include "noded/context/peers.hpp"
#include "wire/end_delay.hpp"

namespace flurm::noded {

/// `end`: by this node's clock; 0 if it is unknown.
template <class Report>
Outgoing with_end_delay(wire::MsgType type, Report report, TimeS end) {
  return {type, [report = std::move(report), end](std::uint16_t version) {
            Report sent = report;
            wire::set_end_delay(sent.jobacct, end, io::now());
            return codec::pack(sent, version);
          }};
}

}  // namespace flurm::noded
