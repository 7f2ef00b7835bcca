// sim/administrator.hpp — changes nodes, partitions, reservations and the configuration, and later undoes what blocks
// jobs.
#pragma once
#include "sim/judge.hpp"
#include "sim/requester.hpp"
#include "sim/site_settings.hpp"

namespace flurm::sim {

class Administrator {
 public:
  Administrator(Requester& requester, const Judge& judge, const SiteSettings& site, std::uint32_t nodes)
      : requester_(requester), judge_(judge), site_(site), nodes_(nodes) {}

  /// Starts one random action.
  void act();
  /// Removes each obstacle that only a person can remove. Call it repeatedly, until all jobs have finished.
  void unblock();

 private:
  std::string any_node() const;
  void set_node_state(const std::string& name, std::uint32_t state);
  void change_node();
  void change_partition();
  void change_reservation();
  void change_triggers();
  void accept_jobs();
  void change_settings();

  Requester& requester_;
  const Judge& judge_;
  const SiteSettings& site_;
  std::uint32_t nodes_;
};

}  // namespace flurm::sim
