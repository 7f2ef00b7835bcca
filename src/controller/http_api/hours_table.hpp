// http_api/hours_table.hpp — CPU and GPU hours in reports.
#pragma once
#include <cmath>

#include "http_api/json.hpp"
#include "state/accounting/goodput.hpp"

namespace flurm::api {

inline double hours_of(std::uint64_t seconds) { return std::round(static_cast<double>(seconds) / 3.6) / 1000; }

inline Json with_hours(Json json, state::ResourceTime time) {
  return json.set("cpu_hours", hours_of(time.cpu_s)).set("gpu_hours", hours_of(time.gpu_s));
}

/// Hours, with their shares of a capacity. It has no column for GPUs unless the capacity has some.
class HoursTable {
 public:
  explicit HoursTable(state::ResourceTime capacity) : capacity_(capacity) {}

  std::string head(std::string_view title) const {
    return fmt::format("\n{:<34}{:>13}{:>8}{}\n", title, "CPU hours", "",
                       capacity_.gpu_s != 0 ? fmt::format("{:>13}", "GPU hours") : "");
  }
  std::string row(std::string_view name, state::ResourceTime time) const {
    return fmt::format("  {:<32}{}{}\n", printable(name), cell(time.cpu_s, capacity_.cpu_s),
                       capacity_.gpu_s != 0 ? cell(time.gpu_s, capacity_.gpu_s) : "");
  }

 private:
  static std::string cell(std::uint64_t seconds, std::uint64_t all) {
    const double share = all == 0 ? 0 : 100 * static_cast<double>(seconds) / static_cast<double>(all);
    return fmt::format("{:>13.{}f}{:>7.1f}%", hours_of(seconds), all < std::uint64_t{100} * 3600 ? 3 : 1, share);
  }

  state::ResourceTime capacity_;
};

}  // namespace flurm::api
