// http_api/offers.hpp — the largest jobs that would start now, for `flurm where`.
#pragma once
#include "http_api/trial_start.hpp"
#include "http_api/trial_submission.hpp"
#include "http_api/worker_group.hpp"
#include "sched/types/offer.hpp"

namespace flurm::api {

struct Offer {
  sched::StartableJob size;
  bool on_one_node = false;
  std::string command;  ///< the checks of a submission have accepted it
  std::string price;    ///< of price_note()
  std::string note;     ///< of preemption_note()
};

/// The jobs with CPUs only, or with GPUs of one type, in one partition.
struct JobKind {
  std::string partition;
  std::optional<std::string> gpu_type{};
  Result<model::Job> smallest = fail(Errc::access_denied, "sign in to see what you can run");
  sched::StartOffer free{};  ///< in what is free after all pending jobs have had their turns
  std::vector<Offer> offers{};
  std::string remark{};  ///< if there is no offer: what else would start, or was not tried
};

/// Loop thread only. Its arguments must outlive it, and it must outlive its tasks.
class OfferFinder {
 public:
  /// Of `request`, only the account, the QOS and the wckey count. `version` is that of the viewer's sbatch.
  OfferFinder(ctld::Controller& controller, WorkerGroup& workers, const Asked& asked, const wire::JobDesc& request,
              std::uint16_t version, const sched::Limits& limits, TimeS now)
      : controller_(controller),
        workers_(workers),
        asked_(asked),
        request_(request),
        version_(version),
        limits_(limits),
        now_(now) {}

  /// Sets JobKind::smallest. The viewer is known.
  io::Task<> admit(JobKind& kind);
  /// Sets the rest.
  io::Task<> find(const std::vector<JobKind*>& kinds);

 private:
  wire::JobDesc description(const JobKind& kind, const Offer& offer) const;
  void add_offer(JobKind& kind, Offer offer) const;
  void search_free_resources(const std::vector<JobKind*>& kinds) const;
  /// None once the passes have used up their time.
  io::Task<std::optional<TrialStart>> run_pass(const model::Job& job);
  /// Whether the offer is accepted and, `with_pass`, starts; then sets its note.
  io::Task<bool> holds(const JobKind& kind, Offer& offer, bool with_pass);
  /// The largest count, and for that the longest time, up to those of `most`. `best` holds, and is the smallest.
  io::Task<Offer> enlarge(const JobKind& kind, Offer best, sched::StartableJob most, bool with_pass);
  io::Task<> confirm_free_offers(JobKind& kind);
  io::Task<> suggest_other_qos(JobKind& kind);

  ctld::Controller& controller_;
  WorkerGroup& workers_;
  const Asked& asked_;
  const wire::JobDesc& request_;
  std::uint16_t version_;
  const sched::Limits& limits_;
  TimeS now_;
  std::int64_t passes_cpu_ms_ = 0;
  std::size_t search_steps_ = 0;
};

/// As --time takes it.
std::string limit_option(std::uint32_t minutes);

}  // namespace flurm::api
