// sched/pass/group_reclaim.hpp — a job within its quota preempts the borrowers that fill a group limit.
//
// A group limit is a Grp* limit of an association or of the partition's QOS. Either the job or its victim must have a
// QOS list that lends (acct/promotion.hpp); other jobs wait for such a limit, as in Slurm.
#pragma once
#include "sched/pass/preemption_search.hpp"
#include "sched/pass/quotas.hpp"

namespace flurm::sched {

class GroupReclaim {
 public:
  using Way = Preemption::Way;

  GroupReclaim(const PassInput& in, Quotas& quotas, PreemptionSearch& search)
      : in_(in), quotas_(quotas), search_(search) {}

  /// `limit`, or none if the job's request would be within all limits once the borrowers have gone.
  model::JobReason firm(const QueueEntry& entry, model::JobReason limit) {
    return limit != model::JobReason::none && search_.state() && may_lift(entry, limit) ? model::JobReason::none
                                                                                        : limit;
  }
  /// `way` gets the job nodes, but exceeds a limit. This adds the victims that the limits need, none of which is
  /// needless. It may choose others of `nodes`, if fewer jobs then end. Empty: no victims would be enough.
  std::optional<Way> complete(const QueueEntry& entry, const Way& way, const Bitmap& nodes);

 private:
  using Borrowers = std::vector<const Victim*>;

  bool may_lift(const QueueEntry& entry, model::JobReason limit);
  bool has_borrowers();
  /// `holding` is null for the job's request.
  bool is_within(const QueueEntry& entry, const Holding* holding);
  /// Takes the jobs out of `rest` that are going anyway.
  void remove_leaving(const QueueEntry& entry, acct::Running::Without& rest);
  /// Those that count against the limits that the job exceeds. It is empty if one of these is no group limit.
  Borrowers borrowers_in_the_way(const QueueEntry& entry, const Holding* holding);
  /// The victims that the limits need, beside the jobs that go anyway and `ending`.
  std::optional<std::vector<JobId>> victims_for(const QueueEntry& entry, const Holding* holding,
                                                const std::vector<JobId>& ending);
  std::optional<Way> with_victims(const QueueEntry& entry, Way way);
  /// Takes the nodes that the victims of the limits release, and then those of further victims.
  std::optional<Way> limits_first(const QueueEntry& entry, const Holding& sample, const Bitmap& nodes);

  const PassInput& in_;
  Quotas& quotas_;
  PreemptionSearch& search_;
  struct Verdict {
    bool may_lift = true;
    std::uint64_t version = kInfinite64;  ///< AssocLimits::version(); a refusal holds for later ones too
  };
  /// The numbers are QueuedJob::claim_kind and the QOS, and the flag says whether the job has a list.
  std::map<std::tuple<const Shape*, std::uint32_t, std::uint32_t, ReservationIndex, bool>, Verdict> verdicts_;
  std::optional<bool> has_borrowers_;
};

}  // namespace flurm::sched
