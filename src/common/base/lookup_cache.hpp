// base/lookup_cache.hpp — a cache in front of a name service that may be slow, fail or hang.
//
// Each key has at most one lookup in progress. Timeouts count from its start, so once it is overdue nobody waits for it
// any more. An expired value is used for as long as its refresh is overdue or fails.
#pragma once
#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include "base/blocked.hpp"
#include "base/external_service.hpp"
#include "base/result.hpp"

namespace flurm {

struct LookupPolicy {
  std::chrono::seconds ttl{0};  ///< "not found" is cached for at most 10 seconds
  std::chrono::milliseconds timeout = std::chrono::hours(1);
  bool uses_expired = true;
};

/// Thread-safe. Only get() and await() block.
template <class Key, class T>
class LookupCache {
 public:
  using Clock = std::chrono::steady_clock;
  /// Runs on a thread of the service, possibly after the cache is destroyed. Errc::io means that the service failed;
  /// any other error means "not found".
  using Lookup = std::function<Result<T>()>;

  explicit LookupCache(ExternalService service) : service_(std::move(service)) {}

  void configure(LookupPolicy policy) {
    const std::lock_guard lock(state_->mutex);
    state_->policy = policy;
  }

  /// Errors: as peek().
  Result<T> get(const Key& key, Lookup lookup) {
    refresh(key, std::move(lookup));
    return await(key);
  }

  /// Starts a lookup unless the value is current or one is in progress. Returns the deadline if there is a lookup to
  /// wait for; only then `on_done` is called, on the lookup's thread.
  std::optional<Clock::time_point> refresh(const Key& key, Lookup lookup, std::function<void()> on_done = {}) {
    const std::lock_guard lock(state_->mutex);
    Entry& entry = state_->entry(key);
    if (state_->is_current(entry)) return std::nullopt;
    if (!entry.pending) {
      entry.pending = std::make_shared<Pending>();
      // A recent result stays for those who waited for it and have not read it yet.
      if (!state_->policy.uses_expired && Clock::now() - entry.stored_at > kRefreshTimeout) entry.result.reset();
      service_.start([state = state_, key, lookup = std::move(lookup)] { state->finish(key, lookup()); });
    }
    const Clock::time_point deadline = state_->deadline(entry);
    if (deadline <= Clock::now()) return std::nullopt;
    if (on_done) entry.pending->callbacks.push_back(std::move(on_done));
    return deadline;
  }

  /// The second half of get(), for lookups that refresh() has started in parallel.
  Result<T> await(const Key& key) const {
    std::unique_lock lock(state_->mutex);
    const Entry& entry = state_->entry(key);
    if (const auto pending = entry.pending; pending && Clock::now() < state_->deadline(entry)) {
      const Blocked blocked;
      pending->finished.wait_until(lock, state_->deadline(entry), [&] { return pending->is_done; });
    }
    lock.unlock();
    return peek(key);
  }

  /// The last result. Errors: those of the lookup; timed_out, if there is no result yet.
  Result<T> peek(const Key& key) const {
    const std::lock_guard lock(state_->mutex);
    const auto found = state_->entries.find(key);
    if (found == state_->entries.end() || !found->second.result)
      return fail(Errc::timed_out, "{}", service_.timeout_text());
    return *found->second.result;
  }

  bool is_current(const Key& key) const {
    const std::lock_guard lock(state_->mutex);
    const auto found = state_->entries.find(key);
    return found != state_->entries.end() && state_->is_current(found->second);
  }

  /// The value never expires, and overrides the service.
  void pin(const Key& key, T value) {
    const std::lock_guard lock(state_->mutex);
    Entry& entry = state_->entry(key);
    entry.result = std::move(value);
    entry.is_pinned = true;
  }

  void expire_all() {
    const std::lock_guard lock(state_->mutex);
    state_->expired_at = Clock::now();
  }

 private:
  static constexpr std::size_t kEntriesMax = 100'000;
  static constexpr std::chrono::seconds kNotFoundTtl{10};
  static constexpr std::chrono::milliseconds kRefreshTimeout{1000};

  struct Pending {
    Clock::time_point started = Clock::now();
    std::condition_variable finished;
    std::vector<std::function<void()>> callbacks;
    bool is_done = false;
  };
  struct Entry {
    std::optional<Result<T>> result;
    Clock::time_point stored_at;  // the epoch: expired
    std::shared_ptr<Pending> pending;
    bool is_pinned = false;
  };
  struct State {
    Entry& entry(const Key& key) {
      if (entries.size() >= kEntriesMax && !entries.contains(key))
        std::erase_if(entries, [](const auto& each) { return !each.second.pending; });
      return entries[key];
    }
    bool is_current(const Entry& of) const {
      if (of.is_pinned) return true;
      if (!of.result || of.stored_at <= expired_at) return false;
      return Clock::now() - of.stored_at < (*of.result ? policy.ttl : std::min(policy.ttl, kNotFoundTtl));
    }
    bool has_fallback(const Entry& of) const { return policy.uses_expired && of.result && *of.result; }
    Clock::time_point deadline(const Entry& of) const {
      return of.pending->started + (has_fallback(of) ? std::min(policy.timeout, kRefreshTimeout) : policy.timeout);
    }
    void finish(const Key& key, Result<T> result) {
      std::unique_lock lock(mutex);
      Entry& of = entries.at(key);
      const auto pending = std::exchange(of.pending, nullptr);
      const bool failed = !result && result.error().code == Errc::io;
      if (!of.is_pinned && !(failed && has_fallback(of))) of.result = std::move(result);
      of.stored_at = failed || pending->started < expired_at ? Clock::time_point() : Clock::now();
      pending->is_done = true;
      lock.unlock();
      pending->finished.notify_all();
      for (const auto& callback : pending->callbacks) callback();
    }

    std::mutex mutex;
    LookupPolicy policy;
    Clock::time_point expired_at;
    std::map<Key, Entry> entries;
  };

  const ExternalService service_;
  const std::shared_ptr<State> state_ = std::make_shared<State>();
};

}  // namespace flurm
