// rpc/pending_call.cpp — see pending_call.hpp.
#include "rpc/pending_call.hpp"

#include <algorithm>

namespace flurm::rpc {
namespace {

thread_local std::list<PendingCall*> pending_calls;

}  // namespace

PendingCall::PendingCall(const Address& to, io::Stream& stream)
    : to_(to), stream_(stream), entry_(pending_calls.insert(pending_calls.end(), this)) {}

PendingCall::~PendingCall() { pending_calls.erase(entry_); }

Error PendingCall::error() const { return {Errc::timed_out, to_.text() + " is not responding"}; }

void PendingCall::abandon_all(const Address& peer) {
  const auto is_due = [&](const PendingCall* call) { return !call->is_abandoned_ && call->to_ == peer; };
  // Closing a stream may resume its reader, which changes the list.
  while (true) {
    const auto found = std::ranges::find_if(pending_calls, is_due);
    if (found == pending_calls.end()) return;
    (*found)->is_abandoned_ = true;
    (*found)->stream_.abandon();
  }
}

}  // namespace flurm::rpc
