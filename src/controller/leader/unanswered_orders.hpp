// leader/unanswered_orders.hpp — the nodes whose orders have failed or are overdue. Loop thread only.
#pragma once
#include <cstdint>
#include <list>
#include <set>
#include <string>
#include <utility>

#include "io/clock.hpp"

namespace flurm::ctld {

class UnansweredOrders {
 public:
  struct Order {
    std::string address;
    std::uint64_t sent_ms = 0;
  };
  using Ticket = std::list<Order>::iterator;

  Ticket sent(std::string address) { return pending_.insert(pending_.end(), {std::move(address), io::monotonic_ms()}); }
  void ended(Ticket ticket, bool was_answered) {
    constexpr std::size_t kFailedMax = 64;
    if (!was_answered && failed_.size() < kFailedMax) failed_.insert(ticket->address);
    pending_.erase(ticket);
  }
  /// The addresses of those that have failed since the last call, or have been pending for `overdue_ms`.
  std::set<std::string> take(std::uint64_t overdue_ms) {
    for (const Order& order : pending_)
      if (io::monotonic_ms() - order.sent_ms >= overdue_ms) failed_.insert(order.address);
    return std::exchange(failed_, {});
  }

 private:
  std::list<Order> pending_;
  std::set<std::string> failed_;
};

}  // namespace flurm::ctld
