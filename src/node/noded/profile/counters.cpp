// noded/profile/counters.cpp — see counters.hpp.
// Source: slurm 26.05 src/plugins/acct_gather_filesystem/lustre; Linux Documentation/ABI/stable/sysfs-class-infiniband.
#include "noded/profile/counters.hpp"

#include <sstream>

#include "exec/fd.hpp"
#include "exec/spawn.hpp"

namespace flurm::noded {
namespace {

std::vector<std::string> existing_paths(const std::string& pattern) {
  std::vector<std::string> paths = exec::matching_paths(pattern);
  std::erase(paths, pattern);
  return paths;
}

std::uint64_t kernel_counter(const std::string& path) {
  std::uint64_t value = 0;
  std::istringstream(exec::read_small_file(path)) >> value;
  return value;
}

/// Lines are "read_bytes COUNT samples [bytes] MIN MAX SUM".
Traffic lustre_statistics(const std::string& path) {
  Traffic traffic;
  std::istringstream file(exec::read_file(path, std::size_t{1} << 20).value_or(""));
  for (std::string line; std::getline(file, line);) {
    std::string name, skipped;
    std::uint64_t count = 0, sum = 0;
    std::istringstream(line) >> name >> count >> skipped >> skipped >> skipped >> skipped >> sum;
    if (name == "read_bytes") std::tie(traffic.count_in, traffic.bytes_in) = std::pair(count, sum);
    if (name == "write_bytes") std::tie(traffic.count_out, traffic.bytes_out) = std::pair(count, sum);
  }
  return traffic;
}

}  // namespace

TrafficCounters lustre_counters() {
  TrafficCounters counters;
  for (const char* pattern : {"/proc/fs/lustre/llite/*/stats", "/sys/kernel/debug/lustre/llite/*/stats"})
    if (counters.empty())
      for (const std::string& path : existing_paths(pattern)) counters[path] = lustre_statistics(path);
  return counters;
}

TrafficCounters network_counters(const conf::ProfileConf& conf) {
  constexpr std::uint64_t kBytesPerWord = 4;
  TrafficCounters counters;
  if (conf.ofed_port != 0)
    for (const std::string& port :
         existing_paths(fmt::format("/sys/class/infiniband/*/ports/{}/counters", conf.ofed_port)))
      counters[port] = {
          kernel_counter(port + "/port_rcv_packets"), kernel_counter(port + "/port_rcv_data") * kBytesPerWord,
          kernel_counter(port + "/port_xmit_packets"), kernel_counter(port + "/port_xmit_data") * kBytesPerWord};
  for (const std::string& name : conf.interfaces) {
    const std::string in = "/sys/class/net/" + name + "/statistics/";
    if (!exec::read_small_file(in + "rx_packets").empty())
      counters[name] = {kernel_counter(in + "rx_packets"), kernel_counter(in + "rx_bytes"),
                        kernel_counter(in + "tx_packets"), kernel_counter(in + "tx_bytes")};
  }
  return counters;
}

}  // namespace flurm::noded
