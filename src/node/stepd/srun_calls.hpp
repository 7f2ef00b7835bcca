// stepd/srun_calls.hpp — requests to srun's PMI port that have a response. They run one at a time, as srun serves them.
#pragma once
#include <poll.h>

#include <cstdint>
#include <deque>
#include <functional>
#include <string>

#include "exec/fd.hpp"
#include "stepd/send_queue.hpp"
#include "stepd/terminal.hpp"

namespace flurm::stepd {

class SrunCalls {
 public:
  /// Starts flurmcred, and returns its output, which does not block.
  using StartCredential = std::function<Result<exec::Fd>()>;
  struct Call {
    std::uint16_t type = 0;
    bool needs_credential = false;
    std::string body;
    std::function<void(const Result<std::string>&)> done;  ///< must not add a call
  };

  SrunCalls(ClientHost host, std::uint16_t port, StartCredential start_credential)
      : host_(std::move(host)), port_(port), start_credential_(std::move(start_credential)) {}

  /// The caller bounds their number.
  void add(Call call) { calls_.push_back(std::move(call)); }
  /// Begins the next call if none is under way, and returns what to poll for.
  pollfd wait();
  /// When that is ready.
  void handle();

 private:
  Result<void> begin();
  Result<void> connect(const std::string& credential);
  Result<void> advance();
  void fail_all(const Error& error);

  ClientHost host_;
  std::uint16_t port_;
  StartCredential start_credential_;
  std::deque<Call> calls_;
  exec::Fd peer_;  ///< of the first call: flurmcred, and then srun
  SendQueue unsent_;
  std::string received_;
};

}  // namespace flurm::stepd
