// noded/context/cluster_tres.cpp — see cluster_tres.hpp.
#include "noded/context/cluster_tres.hpp"

#include <algorithm>
#include <tuple>

#include "base/slurm_releases.hpp"
#include "codec/pack.hpp"
#include "noded/context/spool_files.hpp"
#include "noded/supervisors/step_accounting.hpp"
#include "wire/msg/node_registration.hpp"

namespace flurm::noded {

ClusterTres::ClusterTres(const std::string& spool_directory) : list_(accounted_tres()) {
  if (spool_directory.empty()) return;
  const std::string file = spool_directory + "/cluster_tres";
  const auto stored = codec::unpack<wire::NodeRegistrationResponse>(
      read_spool_file(file, exec::kStepFrameMax).value_or(""), wire::v26_05);
  if (stored && stored->tres_list) set(*stored->tres_list);
  file_ = file;
}

void ClusterTres::set(const std::vector<wire::TresRec>& list) {
  const auto id = &wire::TresRec::id;
  const std::vector<wire::TresRec> first = accounted_tres();
  if (std::ranges::mismatch(first, list, {}, id, id).in1 != first.end() || std::ranges::equal(list, list_, {}, id, id))
    return;
  list_ = list;
  if (!file_.empty())
    std::ignore =
        replace_spool_file(file_, codec::pack(wire::NodeRegistrationResponse{.tres_list = list}, wire::v26_05));
}

}  // namespace flurm::noded
