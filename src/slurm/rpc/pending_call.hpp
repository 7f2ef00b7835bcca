// rpc/pending_call.hpp — requests that wait for their response, so that a caller can give up on a peer early.
#pragma once
#include <list>

#include "io/stream.hpp"
#include "rpc/client.hpp"

namespace flurm::rpc {

/// Lives while a request is on `stream`. Both arguments must outlive it. Loop thread only.
class PendingCall {
 public:
  PendingCall(const Address& to, io::Stream& stream);
  ~PendingCall();
  PendingCall(const PendingCall&) = delete;
  PendingCall& operator=(const PendingCall&) = delete;

  bool is_abandoned() const { return is_abandoned_; }
  /// The result of an abandoned call.
  Error error() const;

  /// Resets the connections of all requests that wait for `peer`, so that it drops those which it has not read. The
  /// calls fail with timed_out.
  static void abandon_all(const Address& peer);

 private:
  const Address& to_;
  io::Stream& stream_;
  std::list<PendingCall*>::iterator entry_;
  bool is_abandoned_ = false;
};

}  // namespace flurm::rpc
