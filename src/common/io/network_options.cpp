// io/network_options.cpp — see network_options.hpp.
#include "io/network_options.hpp"

#include <mutex>

namespace flurm::io {
namespace {

std::mutex options_mutex;
NetworkOptions current_options;

}  // namespace

NetworkOptions network_options() {
  const std::lock_guard lock(options_mutex);
  return current_options;
}

void set_network_options(NetworkOptions options) {
  const std::lock_guard lock(options_mutex);
  current_options = options;
}

}  // namespace flurm::io
