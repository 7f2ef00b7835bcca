// http_api/facts.hpp — what one controller's process knows beside the state, at one moment.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/health.hpp"
#include "base/histogram.hpp"
#include "leader/statistics.hpp"
#include "model/backfill.hpp"
#include "rpc/stats.hpp"

namespace flurm::api {

struct ProcessFacts {
  std::string name, version, data_dir;
  TimeS started;
  bool serves = false;  ///< Slurm's clients
  bool leads = false;
  std::string leader;  ///< empty: none is known
  std::size_t controllers = 0;
  std::vector<std::string> unreached;  ///< of these
  std::uint64_t term = 0, applied = 0, snapshot = 0;
  Histogram commit_us, write_us;
  ctld::Statistics statistics;
  rpc::Stats requests;  ///< since the start, whatever `sdiag --reset` did; without by_user
  std::size_t connections = 0, viewers = 0;
  std::uint64_t http_refused = 0;
  bool lacks_accounting = false;  ///< it leads, and has no connection to the accounting daemon that slurm.conf names
  model::BackfillPolicy backfill_policy{};
  struct Migration {
    std::string_view mode = "standalone";
    std::uint64_t differences = 0, forwarded = 0;
  } migration{};
  std::vector<health::Problem> problems{};
  std::map<std::string, std::int64_t> idle_gpus{};  ///< by partition
  std::uint16_t http_port = 0;
};

}  // namespace flurm::api
