// daemon/reloader.cpp — see reloader.hpp.
#include "daemon/reloader.hpp"

#include <utility>
#include "base/log.hpp"

namespace flurm::daemon {

Reloader::Reloader(io::Loop& loop, Load load) : load_(std::move(load)), timer_(loop, [this] { poll(); }) {}

void Reloader::reload() {
  constexpr std::uint64_t kPollMs = 100;
  is_outdated_ = loading_.valid();
  if (is_outdated_) return;
  std::packaged_task<std::function<void()>()> task(load_);
  loading_ = task.get_future();
  files_.start(std::move(task));
  if (apply_within(std::chrono::seconds(1))) return;
  log(Level::warn, "daemon.reload_delayed",
      {{"effect", "the previous configuration is used until the files are read"}});
  timer_.start(kPollMs, kPollMs);
}

bool Reloader::apply_within(std::chrono::milliseconds timeout) {
  if (loading_.wait_for(timeout) != std::future_status::ready) return false;
  loading_.get()();
  return true;
}

void Reloader::poll() {
  if (!apply_within({})) return;
  timer_.stop();
  if (is_outdated_) reload();
}

}  // namespace flurm::daemon
