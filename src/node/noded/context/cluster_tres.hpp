// noded/context/cluster_tres.hpp — the TRES of the controller's last registration response.
//
// Slurm adds up the usage of a step's nodes by position, so each must report exactly these. They are kept in the spool
// for steps that end before a restarted daemon has registered.
#pragma once
#include <string>
#include <vector>

#include "wire/msg/jobacct.hpp"

namespace flurm::noded {

class ClusterTres {
 public:
  explicit ClusterTres(const std::string& spool_directory);

  /// It begins with the static TRES.
  const std::vector<wire::TresRec>& list() const { return list_; }
  /// Ignores a list that does not.
  void set(const std::vector<wire::TresRec>& list);

 private:
  std::string file_;
  std::vector<wire::TresRec> list_;
};

}  // namespace flurm::noded
