// dbd/controllers/updater.hpp — delivers changes of association data to each cluster's controller, in order, and
// repeats each until it has arrived. That is the only repair that slurmctld has: it does not reload when it reconnects.
#pragma once
#include <atomic>
#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "acct/books.hpp"
#include "io/event.hpp"
#include "rpc/client.hpp"

namespace flurm::dbd {

/// Whether the cluster has a controller that is sent updates.
bool receives_updates(const acct::Cluster& cluster);

class Updater {
 public:
  struct Progress {
    std::uint64_t last_update = 0;
    bool is_delayed = false;
  };

  /// It must be idle before it is destroyed.
  Updater(io::Loop& loop, const auth::Authenticator& authenticator) : loop_(loop), client_(loop, authenticator) {}

  /// Queues the differences. A cluster that has no controller, or a full queue, gets them later in one update. For
  /// workers, in the order of the commits.
  void publish(const acct::Books& before, const acct::Books& now);
  /// Drops the updates up to `loaded_update`, which the controller no longer needs. Any thread.
  Progress progress(const std::string& cluster, std::uint64_t loaded_update);

  /// The rest is for the loop's thread. While this is false, updates stay queued.
  void set_serving(bool is_serving);
  /// Each queue is sent until its first failure.
  void stop();
  bool is_idle() const { return senders_.empty(); }

 private:
  struct Update {
    std::uint64_t number = 0, queued_ms = 0;
    io::SharedBytes body;
  };
  struct Queue {
    std::deque<Update> updates;
    std::size_t bytes = 0;
    rpc::Address to;
    std::uint16_t version = 0;
    std::uint64_t last_number = 0;
    bool has_failed = false, was_full = false;

    void drop_through(std::uint64_t number);
  };
  struct Delivery {
    Update update;
    rpc::Address to;
    std::uint16_t version = 0;
  };

  void enqueue(const acct::Cluster& cluster);
  void catch_up(const std::string& cluster);
  std::optional<Delivery> next_delivery(const std::string& cluster);
  bool finish_delivery(const std::string& cluster, std::uint64_t number, bool has_arrived);
  void wake(const std::string& cluster);
  io::Task<> send(std::string cluster);
  io::Task<Result<void>> deliver(Delivery delivery);

  io::Loop& loop_;
  rpc::Client client_;

  std::mutex comparing_;  // of the next two; the loop never waits for it
  acct::Books latest_;
  std::map<std::string, acct::Books> baselines_;  // what each controller has once its queue is empty

  std::mutex queues_mutex_;
  std::map<std::string, Queue> queues_;

  std::map<std::string, std::optional<io::Event>> senders_;  // the event ends the pause before a retry
  std::atomic<bool> is_serving_ = false;
  bool is_stopping_ = false;
};

}  // namespace flurm::dbd
