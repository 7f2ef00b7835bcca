// sched/timeline/window.cpp — see window.hpp.
#include "sched/timeline/window.hpp"

namespace flurm::sched {

void Window::move(TimeS from, TimeS until) {
  from_ = from;
  until_ = until;
  for (const NodeIndex node : profile_.touched_since(version_)) shown_[node] = {};
  version_ = profile_.version();
}

void Window::fill(NodeIndex node) {
  shown_[node] = profile_.fill(usage_, node, from_, until_);
  usage_.count_as_added(node);
  if (usage_.at(node).user != kNoVal32 && !usage_.has_owner()) usage_.count_owner(true);
  if (usage_.at(node).unit_jobs != 0 && !usage_.has_closed_unit()) usage_.count_unit_holder(true);
}

}  // namespace flurm::sched
