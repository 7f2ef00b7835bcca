// federation/routing.hpp — which of the eligible clusters get an origin's job.
#pragma once
#include <array>
#include <cstdint>
#include <map>
#include <string_view>

#include "model/federated.hpp"

namespace flurm::fed {

/// The numbers are stored.
enum class Policy : std::uint8_t { all, round_robin, least_loaded };
inline constexpr std::array<std::string_view, 3> kPolicyNames = {"all", "round-robin", "least-loaded"};
constexpr std::string_view policy_name(Policy policy) { return kPolicyNames[static_cast<std::size_t>(policy)]; }

struct Load {
  std::uint64_t cpus = 0;    ///< of the nodes that are in service
  std::uint64_t demand = 0;  ///< those that are allocated, and those that our pending jobs there request
  bool operator==(const Load&) const = default;
};
using Loads = std::map<model::ClusterId, Load>;

struct Routing {
  Policy policy = Policy::all;
  model::ClusterSet disabled = 0;  ///< siblings that get none of our jobs, and whose jobs do not start here
  Loads loads;                     ///< the last sample, and the jobs routed since
  std::uint64_t choices = 0;
  std::map<model::ClusterId, std::uint64_t> last_choice;  ///< the value of `choices` when each was last chosen

  /// Picks one of `candidates` for a job of `cpus` CPUs; 0 if there is none.
  model::ClusterId choose(model::ClusterSet candidates, std::uint32_t cpus);
};

void fields(codec::Archive& ar, Load& load);
void fields(codec::Archive& ar, Routing& routing);

}  // namespace flurm::fed
