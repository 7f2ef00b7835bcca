// sched/explain/remedies.cpp — see remedies.hpp.
#include "sched/explain/remedies.hpp"

#include <algorithm>
#include <array>

#include "base/words.hpp"

namespace flurm::sched {
namespace {

/// The planner does not know who may submit where, so it suggests only partitions that are open to all.
bool is_open_to_all(const model::Partition& partition) {
  namespace flag = model::partition_flag;
  const auto is_all = [](const std::string& list) { return list.empty() || same_word(list, "all"); };
  return !(partition.flags & (flag::hidden | flag::root_only | flag::req_resv | flag::no_root)) &&
         partition.state_up == model::partition_state::up && is_all(partition.allow_groups) &&
         is_all(partition.allow_alloc_nodes);
}

/// "1:58:00", "2-12:00:00"
std::string limit_text(std::uint32_t minutes) {
  return minutes < 1440 ? fmt::format("{}:{:02}:00", minutes / 60, minutes % 60)
                        : fmt::format("{}-{:02}:{:02}:00", minutes / 1440, minutes / 60 % 24, minutes % 60);
}

class RemedySearch {
 public:
  RemedySearch(const View& view, const model::Job& job, RemedyTrial trial, const std::vector<Remedy>& known)
      : view_(view), job_(job), asked_(*job.request), trial_(std::move(trial)), known_(known) {}

  std::vector<Remedy> run() && {
    try_less_time();
    try_fewer_cpus();
    try_fewer_gpus("--gpus", "TresPerJob", &Request::tres_per_job);
    try_fewer_gpus("--gpus-per-node", "Gres", &Request::tres_per_node);
    try_less_memory();
    try_without();
    try_other_partitions();
    return std::move(found_);
  }

 private:
  using Job = model::Job;
  using Request = model::JobRequest;
  using Change = std::function<void(Job&, Request&)>;

  bool is_known(std::string_view option) const {
    return std::ranges::any_of(known_, [&](const Remedy& each) { return each.option.starts_with(option); });
  }

  /// The changed job, if it passes.
  std::optional<Job> tried(const Change& change) {
    if (trial_.count_max == 0) return std::nullopt;
    --trial_.count_max;
    Job job = job_;
    auto request = std::make_shared<Request>(asked_);
    change(job, *request);
    job.request = std::move(request);
    return trial_.passes(job) ? std::optional(std::move(job)) : std::nullopt;
  }

  /// Adds a remedy with the most of least … asked - 1 that was seen to pass. `set` returns the arguments of scontrol.
  Remedy* lower(const std::string& option, std::uint64_t least, std::uint64_t asked,
                const std::function<std::string(Job&, Request&, std::uint32_t)>& set) {
    if (least >= asked || asked >= kNoVal32 || is_known(option + "=")) return nullptr;
    const auto with = [&](std::uint64_t value) -> std::optional<Remedy> {
      std::string update;
      auto job = tried([&](Job& each, Request& r) { update = set(each, r, static_cast<std::uint32_t>(value)); });
      if (!job) return std::nullopt;
      const std::string text = fmt::format("{}={}", option, value);
      return Remedy{text, text, std::move(update), std::move(*job)};
    };
    std::optional<Remedy> best = with(least);
    if (!best) return nullptr;
    while (least + 1 < asked) {
      const std::uint64_t middle = least + (asked - least) / 2;
      std::optional<Remedy> larger = with(middle);
      (larger ? least : asked) = middle;
      if (larger) best = std::move(larger);
    }
    return &found_.emplace_back(std::move(*best));
  }

  void once(bool applies, std::string option, std::string text, std::string update, const Change& change) {
    if (auto job = applies && !is_known(option) ? tried(change) : std::nullopt)
      found_.push_back({std::move(option), std::move(text), std::move(update), std::move(*job)});
  }

  void try_less_time() {
    constexpr std::uint32_t kYearMinutes = 365 * 24 * 60;
    Remedy* remedy = lower("--time", std::max(asked_.time_min, 1U), std::min(job_.time_limit, kYearMinutes),
                           [&](Job& job, Request& r, std::uint32_t minutes) {
                             job.time_limit = r.time_limit = minutes + trial_.spare_minutes;
                             return "TimeLimit=" + limit_text(minutes);
                           });
    if (remedy) remedy->text = "--time=" + limit_text(remedy->changed.time_limit - trial_.spare_minutes);
  }

  void try_fewer_cpus() {
    const std::uint32_t per_task =
        asked_.cpus_per_task == kNoVal16 ? 1 : std::max<std::uint32_t>(asked_.cpus_per_task, 1);
    const std::uint32_t nodes = asked_.min_nodes == kNoVal32 ? 1 : std::max(asked_.min_nodes, 1U);
    const bool counts_tasks = asked_.num_tasks != kNoVal32 && asked_.num_tasks > nodes && asked_.ntasks_per_node == 0;
    const auto totals = [](const Request& r) {
      return (r.num_tasks == kNoVal32 ? "" : fmt::format("NumTasks={} ", r.num_tasks)) +
             fmt::format("NumCPUs={}", r.min_cpus);
    };
    if (asked_.req_nodes.empty() && !counts_tasks)
      lower("--nodes", 1, nodes, [&](Job&, Request& r, std::uint32_t count) {
        r.min_nodes = r.max_nodes = count;
        const std::uint32_t tasks = count * std::max<std::uint32_t>(r.ntasks_per_node, 1);
        if (r.num_tasks != kNoVal32) r.num_tasks = tasks;
        r.min_cpus = tasks * per_task;
        return fmt::format("NumNodes={0}-{0} {1}", count, totals(r));
      });
    if (counts_tasks)
      lower("--ntasks", nodes, asked_.num_tasks, [&](Job&, Request& r, std::uint32_t count) {
        r.num_tasks = count;
        r.min_cpus = count * per_task;
        return totals(r);
      });
    if (asked_.ntasks_per_node != kNoVal16)
      lower("--ntasks-per-node", 1, asked_.ntasks_per_node, [&](Job&, Request& r, std::uint32_t count) {
        r.ntasks_per_node = static_cast<std::uint16_t>(count);
        r.pn_min_cpus = static_cast<std::uint16_t>(count * per_task);
        if (r.num_tasks != kNoVal32) r.num_tasks = count * nodes;
        r.min_cpus = count * nodes * per_task;
        return "";
      });
    lower("--cpus-per-task", 1, per_task, [&](Job&, Request& r, std::uint32_t count) {
      r.cpus_per_task = static_cast<std::uint16_t>(count);
      r.min_cpus = (r.min_cpus == kNoVal32 ? 1 : std::max(r.min_cpus / per_task, 1U)) * count;
      r.pn_min_cpus =
          static_cast<std::uint16_t>((r.pn_min_cpus == kNoVal16 ? 1 : std::max(r.pn_min_cpus / per_task, 1U)) * count);
      return fmt::format("CPUsPerTask={} MinCPUsNode={} NumCPUs={}", count, r.pn_min_cpus, r.min_cpus);
    });
  }

  void try_fewer_gpus(const std::string& option, std::string_view key, SharedText Request::* field) {
    const std::string& text = asked_.*field;
    const auto counts = model::parse_gres_wish(text, view_.settings.gres_types);
    if (!counts || counts->size() != 1 || counts->front().name != "gpu") return;
    const std::string type = counts->front().type.empty() ? "" : counts->front().type + ":";
    Remedy* remedy = lower(option, 1, counts->front().count, [&](Job&, Request& r, std::uint32_t count) {
      r.*field = text.substr(0, text.find_last_of(":=") + 1) + std::to_string(count);
      return fmt::format("{}={}gpu:{}{}", key, key == "Gres" ? "" : "gres:", type, count);
    });
    if (remedy) remedy->text.insert(option.size() + 1, type);
  }

  void try_less_memory() {
    // A job that says nothing may ask for all memory of its nodes.
    const bool all_memory = asked_.pn_min_memory == kNoVal64 || asked_.pn_min_memory == 0;
    const std::uint64_t per_cpu = all_memory ? 0 : asked_.pn_min_memory & model::kMemoryPerCpu;
    Remedy* remedy =
        lower(per_cpu ? "--mem-per-cpu" : "--mem", 1, all_memory ? most_memory_mib() : asked_.pn_min_memory & ~per_cpu,
              [&](Job&, Request& r, std::uint32_t mib) {
                r.pn_min_memory = mib | per_cpu;
                return fmt::format("{}={}", per_cpu ? "MinMemoryCPU" : "MinMemoryNode", mib);
              });
    if (remedy) remedy->text += "M";
  }

  void try_without() {
    once(asked_.shared == 0, "no --exclusive", "remove --exclusive", "", [](Job&, Request& r) { r.shared = kNoVal16; });
    const auto without = [&](const std::string& option, const std::string& key, SharedText Request::* field) {
      once(!(asked_.*field).empty(), "no " + option, "remove " + option, key + "=",
           [&](Job&, Request& r) { (r.*field).clear(); });
    };
    without("--nodelist", "ReqNodeList", &Request::req_nodes);
    without("--exclude", "ExcNodeList", &Request::exc_nodes);
    without("--constraint", "Features", &Request::features);
    if (asked_.extra_selects_nodes) without("--extra", "Extra", &Request::extra);
    without("--reservation", "ReservationName", &Request::reservation);
  }

  bool has_only_gpu_nodes(const model::Partition& partition) const {
    return std::ranges::all_of(partition.nodes, [&](model::NodeId id) {
      const model::Node* node = view_.nodes.find(id);
      return !node || node->config.gres.contains("gpu");
    });
  }

  void try_other_partitions() {
    const acct::Assoc* assoc = view_.books ? view_.books->assocs().find(job_.assoc) : nullptr;
    if (assoc && !assoc->partition.empty()) return;
    const std::vector<std::string_view> names = split_names(job_.partition);
    const auto is_own = [&](const auto& partition) { return std::ranges::count(names, partition->name) != 0; };
    const bool may_use_gpu_nodes =
        std::ranges::any_of(
            std::array{&asked_.tres_per_job, &asked_.tres_per_node, &asked_.tres_per_socket, &asked_.tres_per_task},
            [](const SharedText* list) { return list->str().contains("gres"); }) ||
        std::ranges::any_of(view_.partitions,
                            [&](const auto& each) { return is_own(each) && has_only_gpu_nodes(*each); });
    for (const auto& other : view_.partitions) {
      const std::string option = "--partition=" + other->name;
      once(!is_own(other) && is_open_to_all(*other) && (may_use_gpu_nodes || !has_only_gpu_nodes(*other)), option,
           option, "Partition=" + other->name,
           [&](Job& job, Request& r) { job.partition = r.partition = other->name; });
    }
  }

  std::uint64_t most_memory_mib() const {
    std::uint64_t most = 0;
    view_.nodes.for_each([&](std::uint64_t, const auto& node) {
      most = std::max(most, node->config.real_memory);
      return true;
    });
    return most;
  }

  const View& view_;
  const Job& job_;
  const Request& asked_;
  RemedyTrial trial_;
  const std::vector<Remedy>& known_;
  std::vector<Remedy> found_;
};

}  // namespace

std::vector<Remedy> find_remedies(const View& view, const model::Job& job, RemedyTrial trial,
                                  const std::vector<Remedy>& known) {
  return RemedySearch(view, job, std::move(trial), known).run();
}

}  // namespace flurm::sched
