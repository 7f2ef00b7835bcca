// http_api/waits.hpp — the streams of `flurm wait`: a server-sent event for each job, as soon as it has a result.
//
// One comparison of two states finds the streams whose jobs have changed, so the others cost nothing.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "http_api/accounting_reader.hpp"
#include "http_api/worker_group.hpp"
#include "io/timer.hpp"

namespace flurm::api {

/// Loop thread only; must outlive its streams.
class Waits {
 public:
  Waits(ctld::Controller& controller, AccountingAccess& accounting, WorkerGroup& past_jobs)
      : controller_(controller), accounting_(accounting), past_jobs_(past_jobs) {}

  /// The request's credential is checked again before each result. The stream ends when all jobs have one, when the
  /// credential is refused, or when this controller's state may be stale.
  http::Response open(const Asked& asked);
  void stop();

 private:
  using Piece = std::shared_ptr<const std::string>;
  class Stream;
  io::Task<Piece> next(std::shared_ptr<Stream> stream);
  io::Task<bool> has_same_viewer(const Stream& stream);
  io::Task<> wake_streams();

  ctld::Controller& controller_;
  AccountingAccess& accounting_;
  WorkerGroup& past_jobs_;
  std::map<JobId, std::set<Stream*>> streams_;  ///< by the IDs that they name
  ctld::Replica::Snapshot compared_;            ///< null while there is no stream
  bool is_stopped_ = false;
  io::Timer timer_{controller_.loop, [this] { io::spawn(wake_streams()); }};
  WorkerGroup workers_{controller_.loop, {1, 2}};
};

}  // namespace flurm::api
