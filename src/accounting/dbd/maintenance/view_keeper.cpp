// dbd/maintenance/view_keeper.cpp — see view_keeper.hpp.
#include "dbd/maintenance/view_keeper.hpp"

#include <algorithm>

#include "base/log.hpp"
#include "io/clock.hpp"
#include "io/worker.hpp"
#include "store/views.hpp"

namespace flurm::dbd {

void ViewKeeper::set_serving(bool is_serving) {
  constexpr std::uint64_t kIntervalMs = 1000;
  clusters_.reset();
  if (is_serving && common_.store.place().kind == store::Place::Kind::mysql)
    timer_.start(0, kIntervalMs);
  else
    timer_.stop();
}

void ViewKeeper::tick() {
  if (is_running_) return;
  const std::shared_ptr<const acct::Books> books = common_.ledger.books();
  std::vector<std::string> clusters;
  for (const auto& [name, cluster] : books->clusters.rows()) clusters.push_back(name);
  if (clusters == clusters_ && (problems_.empty() || io::monotonic_ms() < retry_at_ms_)) return;
  clusters_ = std::move(clusters);
  io::spawn(update());
}

io::Task<> ViewKeeper::update() {
  constexpr std::uint64_t kRetryMs = 60'000;
  is_running_ = true;
  auto updating = io::on_slow_worker(loop_, [this, clusters = clusters_.value_or(std::vector<std::string>())] {
    return store::update_views(common_.store.place(), clusters);
  });
  std::vector<std::string> problems = co_await updating;
  for (const std::string& each : problems)
    if (std::ranges::find(problems_, each) == problems_.end()) log(Level::warn, "dbd.no_view", {{"error", each}});
  problems_ = std::move(problems);
  retry_at_ms_ = io::monotonic_ms() + kRetryMs;
  is_running_ = false;
}

}  // namespace flurm::dbd
