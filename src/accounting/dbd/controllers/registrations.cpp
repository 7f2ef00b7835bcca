// dbd/controllers/registrations.cpp — see registrations.hpp.
#include "dbd/controllers/registrations.hpp"

#include "base/log.hpp"

namespace flurm::dbd {
namespace {

bool has_same_address(const acct::Cluster& one, const acct::Cluster& other) {
  return one.control_host == other.control_host && one.control_port == other.control_port;
}

acct::Cluster with_controller_of(const acct::Cluster& registered, acct::Cluster cluster) {
  cluster.control_host = registered.control_host;
  cluster.control_port = cluster.last_port = registered.control_port;
  cluster.rpc_version = registered.rpc_version;
  cluster.dimensions = registered.dimensions;
  cluster.flags = registered.flags;
  cluster.plugin_id_select = registered.plugin_id_select;
  cluster.nodes = registered.nodes;
  cluster.tres = registered.tres;
  return cluster;
}

}  // namespace

Result<Registrations::Id> Registrations::add(
    Ledger& ledger, const std::string& cluster,
    const std::function<void(acct::Books&, std::vector<acct::Transaction>&)>& edit) {
  const std::lock_guard lock(mutex_);
  acct::Cluster record;
  FLURM_TRY_VOID(ledger.change([&](acct::Books& books, std::vector<acct::Transaction>& notes) {
    edit(books, notes);
    record = *books.clusters.find(cluster);
  }));
  entries_[cluster] = {++last_id_, std::move(record)};
  const std::lock_guard latest_lock(latest_mutex_);
  return latest_[cluster] = last_id_;
}

bool Registrations::is_superseded(const std::string& cluster, Id id) const {
  const std::lock_guard lock(latest_mutex_);
  const auto latest = latest_.find(cluster);
  return latest != latest_.end() && latest->second != id;
}

Result<bool> Registrations::remove(Ledger& ledger, const std::string& cluster, Id id) {
  const std::lock_guard lock(mutex_);
  const auto entry = entries_.find(cluster);
  if (entry == entries_.end() || entry->second.id != id) return false;
  const acct::Cluster record = std::move(entry->second.record);
  entries_.erase(entry);
  if (!is_serving_) return false;
  bool is_cleared = false;
  FLURM_TRY_VOID(ledger.change([&](acct::Books& books, std::vector<acct::Transaction>&) {
    const acct::Cluster* old = books.clusters.find_live(cluster);
    is_cleared = old && has_same_address(*old, record);  // otherwise one has registered with another daemon
    if (!is_cleared) return;
    acct::Cluster changed = *old;
    changed.control_host.clear();
    changed.control_port = 0;
    books.clusters.set(cluster, std::move(changed));
  }));
  return is_cleared;
}

Registrations::Id Registrations::current(const std::string& cluster) const {
  const std::lock_guard lock(mutex_);
  const auto entry = entries_.find(cluster);
  return entry == entries_.end() ? 0 : entry->second.id;
}

Result<void> Registrations::restore(Ledger& ledger) {
  const std::lock_guard lock(mutex_);
  const auto committed = ledger.books();
  for (auto& each : entries_) {
    const std::string& name = each.first;
    acct::Cluster& record = each.second.record;
    const acct::Cluster* cluster = committed->clusters.find_live(name);
    if (cluster && has_same_address(*cluster, record)) record = *cluster;
    if (!cluster || cluster->control_port != 0 || record.control_port == 0) continue;
    FLURM_TRY_VOID(ledger.change([&](acct::Books& books, std::vector<acct::Transaction>&) {
      if (const acct::Cluster* old = books.clusters.find_live(name); old && old->control_port == 0)
        books.clusters.set(name, with_controller_of(record, *old));
    }));
    log(Level::info, "dbd.registered",
        {{"cluster", name}, {"host", record.control_host}, {"port", record.control_port}});
  }
  return {};
}

}  // namespace flurm::dbd
