// http_api/offers.cpp — see offers.hpp.
//
// One pass finds the largest jobs that fit into what is free, as if they were at the end of the queue. Only where there
// is none do further passes look for a job that starts by its priority, by preemption or in another QOS.
#include "http_api/offers.hpp"

#include "acct/qos_list.hpp"
#include "conf/values.hpp"
#include "handlers/submit/submission.hpp"
#include "http_api/job_costs.hpp"
#include "http_api/other_qos.hpp"
#include "state/jobs/partition_list.hpp"
#include "translate/sbatch_options.hpp"
#include "translate/scheduler_view.hpp"

namespace flurm::api {
namespace {

/// The sizes that the searches of one request try.
constexpr std::size_t kOfferSearchStepsMax = 1000;
constexpr sched::StartableJob kSmallestSize{.count = 1, .minutes = 1};

std::string size_options(const JobKind& kind, const Offer& offer) {
  const std::string type = kind.gpu_type.value_or("");
  const std::string count = !kind.gpu_type ? "--ntasks=" : type.empty() ? "--gpus=" : "--gpus=" + type + ":";
  return fmt::format("{}{}{} --time={}", offer.on_one_node ? "--nodes=1 " : "", count, offer.size.count,
                     limit_option(offer.size.minutes));
}

/// The site's plugins, or an alternate partition, can move a job.
bool is_in_partition(const model::Job& job, const JobKind& kind) {
  return state::lists_partition(job.partition, kind.partition);
}

bool lacks_only_nodes(const sched::StartOffer& offer) {
  return offer.obstacle == model::JobReason::resources || offer.obstacle == model::JobReason::priority;
}

/// A job with a list of QOS starts in any of them.
void add_further_qos(sched::StartOffer& best, const sched::StartOffer& other) {
  const auto rank = [](const std::optional<sched::StartableJob>& size) {
    return size ? std::pair(size->count, size->minutes) : std::pair<std::uint64_t, std::uint32_t>();
  };
  if (rank(other.on_one_node) > rank(best.on_one_node)) best.on_one_node = other.on_one_node;
  if (rank(other.largest) > rank(best.largest)) best.largest = other.largest;
  if (lacks_only_nodes(other)) best.obstacle = other.obstacle;
}

/// All that the partition has of CPUs or of GPUs, for any time.
sched::StartableJob whole_partition(const State& state, const JobKind& kind) {
  std::int64_t count = 0;
  for (const model::NodeId id : state.partition(kind.partition)->nodes)
    if (const model::Node* node = state.node(id))
      count += capacity_of(state, *node).*(kind.gpu_type ? &Load::gpus : &Load::cpus);
  return {static_cast<std::uint64_t>(count), kInfinite32};
}

}  // namespace

std::string limit_option(std::uint32_t minutes) {
  return minutes >= kNoVal32 / 60 ? "UNLIMITED" : conf::time_text(minutes * 60);
}

wire::JobDesc OfferFinder::description(const JobKind& kind, const Offer& offer) const {
  wire::JobDesc desc = ctld::parse_sbatch_options(size_options(kind, offer)).value_or(ctld::SbatchOptions()).job;
  desc.partition = kind.partition;
  desc.account = request_.account;
  desc.qos = request_.qos;
  desc.wckey = request_.wckey;
  return desc;
}

void OfferFinder::add_offer(JobKind& kind, Offer offer) const {
  offer.command = "sbatch --partition=" + kind.partition;
  for (const auto& [name, value] :
       {std::pair{"account", &request_.account}, {"qos", &request_.qos}, {"wckey", &request_.wckey}})
    if (*value) offer.command += fmt::format(" --{}={}", name, **value);
  offer.command += " " + size_options(kind, offer);
  if (!offer.price.empty()) offer.note += (offer.note.empty() ? "" : " and ") + offer.price;
  kind.offers.push_back(std::move(offer));
}

io::Task<> OfferFinder::admit(JobKind& kind) {
  auto submitting = trial_submission(controller_, asked_, version_, description(kind, {.size = kSmallestSize}));
  kind.smallest = co_await submitting;
  if (!kind.smallest) co_return;
  if (is_in_partition(*kind.smallest, kind))
    kind.smallest->partition = kind.partition;
  else
    kind.smallest = fail(Errc::einval, "the site moves such a job to {}", kind.smallest->partition);
}

void OfferFinder::search_free_resources(const std::vector<JobKind*>& kinds) const {
  model::Job nobodys;  // for what is free, where no job is admitted
  nobodys.request = std::make_shared<const model::JobRequest>();
  std::vector<model::Job> jobs;
  std::vector<JobKind*> kind_of_job;
  for (JobKind* kind : kinds) {
    nobodys.partition = kind->partition;
    const model::Job job = kind->smallest.value_or(nobodys);
    std::vector<model::Job> choices = acct::in_each_qos(*asked_.state->books, job);
    if (choices.empty()) choices.push_back(job);
    kind_of_job.insert(kind_of_job.end(), choices.size(), kind);
    std::ranges::move(choices, std::back_inserter(jobs));
  }
  const auto found = planner_of_worker().offers(ctld::scheduler_view(*asked_.state), limits_, jobs, now_);
  for (std::size_t i = 0; i < found.size(); ++i) {
    if (i != 0 && kind_of_job[i] == kind_of_job[i - 1])
      add_further_qos(kind_of_job[i]->free, found[i]);
    else
      kind_of_job[i]->free = found[i];
  }
}

io::Task<std::optional<TrialStart>> OfferFinder::run_pass(const model::Job& job) {
  if (passes_cpu_ms_ >= kTrialPassesCpuMs) co_return std::nullopt;
  TrialStart start;
  auto passing = workers_.run(asked_.viewer.name, [&] {
    const std::int64_t before_ms = thread_cpu_ms();
    start = trial_start(planner_of_worker(), *asked_.state, limits_, job, now_);
    passes_cpu_ms_ += thread_cpu_ms() - before_ms;
  });
  co_await passing;
  co_return start;
}

io::Task<bool> OfferFinder::holds(const JobKind& kind, Offer& offer, bool with_pass) {
  if (with_pass && passes_cpu_ms_ >= kTrialPassesCpuMs) co_return false;
  auto submitting = trial_submission(controller_, asked_, version_, description(kind, offer));
  const Result<model::Job> job = co_await submitting;
  co_await ctld::let_others_in(controller_);
  if (!job || !is_in_partition(*job, kind)) co_return false;
  offer.price = price_note(*asked_.state, *job, now_);
  if (!with_pass) co_return true;
  const std::optional<TrialStart> start = co_await run_pass(*job);
  if (!start || !start->starts) co_return false;
  offer.note = preemption_note(*asked_.state, *job, *start);
  co_return true;
}

io::Task<Offer> OfferFinder::enlarge(const JobKind& kind, Offer best, sched::StartableJob most, bool with_pass) {
  constexpr std::uint64_t kUnlimitedMinutes = (365 * 24 * 60) + 1;  // stands for any time limit
  for (const bool is_time : {false, true}) {
    const std::uint64_t top = is_time ? std::min<std::uint64_t>(most.minutes, kUnlimitedMinutes) : most.count;
    for (std::uint64_t good = 1, bad = top + 1; good + 1 < bad && ++search_steps_ <= kOfferSearchStepsMax;) {
      const std::uint64_t value = bad > top ? top : good + ((bad - good) / 2);
      Offer larger = best;
      if (is_time)
        larger.size.minutes = value == kUnlimitedMinutes ? kInfinite32 : static_cast<std::uint32_t>(value);
      else
        larger.size.count = value;
      const bool is_good = co_await holds(kind, larger, with_pass);
      (is_good ? good : bad) = value;
      if (is_good) best = std::move(larger);
    }
  }
  co_return best;
}

/// The site's plugins may accept the smallest job, but not the largest one that fits.
io::Task<> OfferFinder::confirm_free_offers(JobKind& kind) {
  for (const bool on_one_node : {true, false}) {
    const std::optional<sched::StartableJob>& size = on_one_node ? kind.free.on_one_node : kind.free.largest;
    if (!size || (!kind.offers.empty() && size->count <= kind.offers.front().size.count)) continue;
    Offer offer{.size = *size, .on_one_node = on_one_node};
    const bool is_accepted = co_await holds(kind, offer, false);
    if (!is_accepted) {
      offer.size = kSmallestSize;
      const bool has_smaller = co_await holds(kind, offer, false);
      if (!has_smaller) continue;
      offer = co_await enlarge(kind, offer, *size, false);
    }
    // With gang scheduling, the cores of lower tiers count as free, and only a pass tells whose they are.
    if (asked_.state->settings.preempt.gang()) {
      co_await holds(kind, offer, true);
    }
    if (kind.offers.empty() || offer.size.count > kind.offers.front().size.count) add_offer(kind, std::move(offer));
  }
}

io::Task<> OfferFinder::suggest_other_qos(JobKind& kind) {
  if (request_.qos || !kind.smallest) co_return;
  const std::vector<std::string> names = other_qos_of(*asked_.state, *kind.smallest);
  for (const std::string& name : names) {
    if (passes_cpu_ms_ >= kTrialPassesCpuMs) break;
    wire::JobDesc desc = description(kind, {.size = kSmallestSize});
    desc.qos = name;
    auto submitting = trial_submission(controller_, asked_, version_, std::move(desc));
    const Result<model::Job> job = co_await submitting;
    co_await ctld::let_others_in(controller_);
    if (!job) continue;
    const std::optional<TrialStart> start = co_await run_pass(*job);
    if (!start || !start->starts) continue;
    const std::string note = preemption_note(*asked_.state, *job, *start);
    kind.remark = fmt::format("one with --qos={} would start{}", name, note.empty() ? "" : " (" + note + ")");
    break;
  }
}

io::Task<> OfferFinder::find(const std::vector<JobKind*>& kinds) {
  auto searching = workers_.run(asked_.viewer.name, [&] { search_free_resources(kinds); });
  co_await searching;
  // Each kind has its smallest job tried before any search uses up the time.
  std::vector<std::pair<JobKind*, Offer>> overtaking;
  for (JobKind* kind : kinds) {
    if (!kind->smallest) continue;
    co_await confirm_free_offers(*kind);
    if (!kind->offers.empty() || !lacks_only_nodes(kind->free)) continue;
    if (passes_cpu_ms_ >= kTrialPassesCpuMs) kind->remark = "a start by priority or preemption was not tried";
    Offer offer{.size = kSmallestSize};
    const bool starts = co_await holds(*kind, offer, true);
    if (starts) overtaking.emplace_back(kind, std::move(offer));
  }
  for (JobKind* kind : kinds)
    if (kind->offers.empty() && std::ranges::count(overtaking, kind, &std::pair<JobKind*, Offer>::first) == 0) {
      co_await suggest_other_qos(*kind);
    }
  for (const auto& each : overtaking) {
    Offer largest = co_await enlarge(*each.first, each.second, whole_partition(*asked_.state, *each.first), true);
    add_offer(*each.first, std::move(largest));
  }
}

}  // namespace flurm::api
