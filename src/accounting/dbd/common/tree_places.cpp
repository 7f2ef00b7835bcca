// dbd/common/tree_places.cpp — see tree_places.hpp.
#include "dbd/common/tree_places.hpp"

namespace flurm::dbd {

std::shared_ptr<const TreePlaces::Lefts> TreePlaces::of(const std::shared_ptr<const acct::Books>& books,
                                                        const std::string& cluster) {
  const std::scoped_lock lock(mutex_);
  if (books_.lock() != books) {
    books_ = books;
    by_cluster_.clear();
  }
  std::shared_ptr<const Lefts>& known = by_cluster_[cluster];
  if (!known) {
    auto lefts = std::make_shared<Lefts>();
    for (const acct::Books::Placed& each : books->tree(cluster)) lefts->emplace(each.assoc->id, each.left);
    known = std::move(lefts);
  }
  return known;
}

}  // namespace flurm::dbd
