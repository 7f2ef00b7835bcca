// cli/top/cluster_copy.cpp — see cluster_copy.hpp.
#include "cli/top/cluster_copy.hpp"

#include <algorithm>
#include <array>
#include <ctime>
#include <nlohmann/json.hpp>

namespace flurm::cli::top {
namespace {

using nlohmann::json;

Job job_of_row(const json& row, const std::map<std::string, std::size_t>& columns) {
  const auto text = [&](const char* name) { return row.at(columns.at(name)).get<std::string>(); };
  const auto optional = [&](const char* name) -> std::optional<std::int64_t> {
    const auto column = columns.find(name);
    if (column == columns.end() || row.at(column->second).is_null()) return std::nullopt;
    return row.at(column->second).get<std::int64_t>();
  };
  const auto number = [&](const char* name) { return optional(name).value_or(0); };
  return {text("label"),
          text("name"),
          text("user"),
          text("partition"),
          text("state"),
          text("reason"),
          text("nodes"),
          number("id"),
          number("cpus"),
          number("gpus"),
          number("array_tasks"),
          number("submit_time"),
          number("start_time"),
          number("end_time"),
          optional("run_seconds"),
          optional("left_seconds"),
          number("counted_at")};
}

Node node_of_object(const json& node) {
  return {node.at("state"),      node.at("reason"),          node.at("cpus"), node.at("cpus_used"),
          node.at("memory_mib"), node.at("memory_mib_used"), node.at("gpus"), node.at("gpus_used")};
}

}  // namespace

bool Job::is_running() const {
  constexpr std::array kStates{"RUNNING", "SUSPENDED", "CONFIGURING", "COMPLETING", "STOPPED", "RESIZING", "SIGNALING"};
  return std::ranges::count(kStates, state) != 0;
}

bool Job::is_pending() const { return !is_running() && end_time == 0; }

Result<void> ClusterCopy::receive(std::string_view bytes) {
  constexpr std::size_t kEventBytesMax = std::size_t{256} << 20;
  constexpr std::string_view kName = "event: ", kData = "\ndata: ";
  std::size_t searched = incomplete_.empty() ? 0 : incomplete_.size() - 1, begin = 0;
  incomplete_ += bytes;
  received_at_ = std::time(nullptr);
  for (std::size_t end = 0; (end = incomplete_.find("\n\n", searched)) != std::string::npos;
       searched = begin = end + 2) {
    const std::string_view event = std::string_view(incomplete_).substr(begin, end - begin);
    const std::size_t data = event.find(kData);
    if (!event.starts_with(kName) || data == event.npos) continue;
    try {
      apply(event.substr(kName.size(), data - kName.size()), event.substr(data + kData.size()));
    } catch (const std::exception& error) {
      return fail(Errc::corrupt, "cannot read the controller's events: {}", error.what());
    }
  }
  incomplete_.erase(0, begin);
  if (incomplete_.size() > kEventBytesMax) return fail(Errc::corrupt, "an event exceeds {} bytes", kEventBytesMax);
  return {};
}

void ClusterCopy::disconnect() {
  incomplete_.clear();
  is_ready = false;
}

std::int64_t ClusterCopy::now() const {
  constexpr std::int64_t kSilenceS = 5;  // the controller sends something every two seconds
  return std::min<std::int64_t>(std::time(nullptr), received_at_ + (is_ready ? kSilenceS : 0)) + clock_offset_s_;
}

void ClusterCopy::apply(std::string_view name, std::string_view data) {
  const json event = json::parse(data);
  ++version;
  if (name == "begin") {
    cluster = event.at("cluster").get<std::string>();
    user = event.at("user").is_null() ? "" : event.at("user").get<std::string>();
    is_operator = event.at("operator");
    sees_nodes = event.at("sees_nodes");
    clock_offset_s_ = event.at("now").get<std::int64_t>() - std::time(nullptr);
    is_ready = false;
    jobs.clear();
    nodes.clear();
    node_index_.clear();
    columns_.clear();
    for (const json& each : event.at("columns")) columns_.emplace(each, columns_.size());
  } else if (name == "jobs") {
    for (const json& id : event.at("gone")) jobs.erase(id.get<std::int64_t>());
    for (const json& row : event.at("changed")) {
      const Job job = job_of_row(row, columns_);
      jobs[job.id] = job;
    }
  } else if (name == "nodes") {
    const json& gone = event.at("gone");
    if (std::erase_if(nodes, [&](const auto& each) { return std::ranges::count(gone, json(each.first)) != 0; }) != 0) {
      node_index_.clear();
      for (const auto& each : nodes) node_index_.emplace(each.first, node_index_.size());
    }
    for (const json& node : event.at("changed")) {
      const auto [entry, is_new] = node_index_.try_emplace(node.at("name"), nodes.size());
      if (is_new) nodes.emplace_back(entry->first, Node());
      nodes[entry->second].second = node_of_object(node);
    }
  } else if (name == "ready") {
    is_ready = true;
  }
}

}  // namespace flurm::cli::top
