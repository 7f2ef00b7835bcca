// dbd/controllers/recall.cpp — see recall.hpp.
#include "dbd/controllers/recall.hpp"

#include <vector>

#include "dbd/controllers/updater.hpp"
#include "io/worker.hpp"

namespace flurm::dbd {

void Recall::set_serving(bool is_serving) {
  // slurmctld's first attempt may go to the daemon that has failed.
  constexpr int kRounds = 5;
  constexpr std::uint64_t kRoundMs = 3000;
  rounds_left_ = is_serving ? kRounds : 0;
  if (is_serving)
    timer_.start(kRoundMs, kRoundMs);
  else
    timer_.stop();
}

io::Task<> Recall::ask_missing() {
  if (std::exchange(is_asking_, true)) co_return;
  if (--rounds_left_ <= 0) timer_.stop();
  auto listing = io::on_worker(loop_, [this] {
    std::vector<acct::Cluster> missing;
    const auto books = common_.ledger.books();
    for (const auto& [name, cluster] : books->clusters.rows())
      if (receives_updates(*cluster) && common_.registrations.current(name) == 0) missing.push_back(*cluster);
    return missing;
  });
  const std::vector<acct::Cluster> missing = co_await listing;
  for (const acct::Cluster& cluster : missing) {
    rpc::CallOptions options;
    options.timeout_ms = 1000;
    const rpc::Address to{cluster.control_host, static_cast<std::uint16_t>(cluster.control_port)};
    auto sending = client_.send_only(to, wire::MsgType::ACCOUNTING_REGISTER_CTLD, "", cluster.rpc_version, options);
    std::ignore = co_await sending;
  }
  is_asking_ = false;
}

}  // namespace flurm::dbd
