// sched/select/shape.hpp — what a job asks of a partition, with the nodes that could ever serve it.
#pragma once
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bitmap.hpp"
#include "model/licenses.hpp"
#include "sched/select/cluster.hpp"
#include "sched/select/offer.hpp"
#include "sched/types/demand.hpp"
#include "sched/types/features.hpp"

namespace flurm::sched {

/// A request in one partition, prepared: jobs that ask for the same share one shape.
struct Shape {
  Demand demand;
  std::size_t partition = 0;
  Bitmap nodes;                      // of the partition that could serve: hardware, exclusions, features
  Lack lack = Lack::nothing;         // when hardware leaves none of them: what the last one configured lacks
  Bitmap required;                   // empty: none
  std::vector<Bitmap> alternatives;  // all nodes from one of these, when there are any
  std::vector<Constraint::Counted> counted;
  bool counted_apart = false;
  model::Licenses licenses, hierarchical;
  /// One way to fulfil a constraint by rebooting.
  struct Boot {
    std::string features;   // the changeable ones
    Bitmap nodes, to_boot;  // that can have all that it takes; those of them that have not
  };
  std::vector<Boot> boots;                 // empty: no changeable feature is asked for
  Bitmap ready;                            // with `boots`: the nodes that serve as they are
  bool may_boot = true;                    // false: it waits for those
  std::shared_ptr<const Shape> unbooted;   // with `boots`: the same that may not
  std::shared_ptr<const Shape> anywhere;   // --switches: the same over any number of them, for one that has waited
  std::shared_ptr<const Shape> preferred;  // --prefer: the same with these features, which is tried first
};

/// `admitted`: it passed the partition's limits, so its QOS waives a node limit that it does not meet.
/// Errors: invalid_feature, invalid_node_name, invalid_licenses for text in the request that cannot be read.
Result<Shape> make_shape(const model::JobRequest& request, std::size_t partition, const Cluster& cluster,
                         const model::Settings& settings, bool admitted = false);

/// The same on those of its nodes that are among `nodes`.
Shape shape_within(Shape shape, const Bitmap& nodes);

}  // namespace flurm::sched
