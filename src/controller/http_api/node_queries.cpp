// http_api/node_queries.cpp — see node_queries.hpp.
#include "http_api/node_queries.hpp"

#include <span>

#include "codec/unpack.hpp"
#include "leader/jobs/job_files.hpp"
#include "recovery/stall.hpp"

namespace flurm::api {
namespace {

constexpr std::size_t kNodesAtOnce = 32;
constexpr std::uint64_t kNodeTimeoutMs = 2000;

template <class Response>
io::Task<Result<Response>> ask_node(ctld::Controller& c, const model::Node* node, wire::MsgType type,
                                    std::string body) {
  if (!node) co_return fail(Errc::invalid_node_name, "the job's node no longer exists");
  const std::string name = node->config.name;
  if (ctld::runs_slurmd(*node)) co_return fail(Errc::not_supported, "node {} does not run flurmnd", name);
  const Result<rpc::Response> response = co_await c.leader.delivery().ask(*node, type, std::move(body));
  if (!response) co_return fail(Errc::communications_connection, "node {} is not responding", name);
  if (response->type() != type) co_return fail(Errc::not_supported, "node {} needs a newer flurmnd", name);
  co_return codec::unpack<Response>(response->body(), response->version());
}

using NodeUsage = Result<wire::JobUsageResponse>;

io::Task<> deliver_usage(io::Task<NodeUsage> asking, io::OneShot<NodeUsage> to) {
  NodeUsage usage = co_await asking;
  to.set(std::move(usage));
}

/// Asks all at once.
io::Task<std::vector<NodeUsage>> usage_on(ctld::Controller& c, std::span<const model::Node* const> nodes,
                                          std::uint32_t job_id) {
  const std::string body = codec::pack(wire::JobUsageRequest{job_id}, wire::kNewestVersion);
  std::vector<io::OneShot<NodeUsage>> pending;
  for (const model::Node* node : nodes)
    io::spawn(
        deliver_usage(ask_node<wire::JobUsageResponse>(c, node, wire::kJobUsage, body), pending.emplace_back(c.loop)));
  const auto deadline = io::Deadline::in_ms(kNodeTimeoutMs);
  std::vector<NodeUsage> results;
  for (const auto& each : pending) {
    Result<NodeUsage> arrived = co_await each.wait(deadline);
    results.push_back(arrived ? std::move(*arrived) : NodeUsage(fail(Errc::timed_out, "a node is not responding")));
  }
  co_return results;
}

std::int64_t idle_gpus_on(const model::NodeShare& share, const model::Job& job, const wire::JobUsageResponse& node) {
  if (node.idle_period_s == 0 || !job.state.running() || job.state.has(model::job_flag::configuring) ||
      job.run_time(io::now()) < std::int64_t{node.idle_period_s})
    return 0;
  const auto usage = std::ranges::find(node.jobs, job.id.v, &wire::JobUsage::job_id);
  return std::max<std::int64_t>(gpus_of(share) - (usage == node.jobs.end() ? 0 : usage->busy_gpus), 0);
}

/// Nodes sample at different moments. The sum has the times of the longest series, and the next sample of the others.
std::vector<wire::UsageSample> summed(const std::vector<std::vector<wire::UsageSample>>& series,
                                      std::int64_t interval_s) {
  std::vector<wire::UsageSample> sums;
  if (series.empty()) return sums;
  for (const wire::UsageSample& moment :
       *std::ranges::min_element(series, {}, [](const auto& each) { return each.front().time; })) {
    wire::UsageSample& sum = sums.emplace_back(wire::UsageSample{.time = moment.time});
    for (const auto& samples : series) {
      const std::int64_t spacing_s = samples.size() > 1 ? samples[1].time - samples[0].time : interval_s;
      if (sum.time < samples.front().time - spacing_s) continue;
      const auto& next =
          *std::ranges::lower_bound(samples.begin(), samples.end() - 1, sum.time, {}, &wire::UsageSample::time);
      sum.cpus += next.cpus;
      sum.memory_bytes += next.memory_bytes;
      sum.has_gpus |= next.has_gpus;
      sum.gpus += next.gpus;
      sum.gpu_memory_bytes += next.gpu_memory_bytes;
    }
  }
  return sums;
}

Json usage_json(const LiveUsage& usage) {
  const bool has_gpus = std::ranges::any_of(usage.samples, &wire::UsageSample::has_gpus);
  const bool has_gpu_memory =
      has_gpus || std::ranges::any_of(usage.samples, [](const auto& each) { return each.gpu_memory_bytes != 0; });
  Json samples = Json::list();
  for (const wire::UsageSample& each : usage.samples)
    samples.add(Json::object()
                    .set("time", each.time)
                    .set("cpus", std::round(each.cpus * 100) / 100)
                    .set("memory_mib", each.memory_bytes >> 20)
                    .set("gpus", has_gpus ? std::optional(each.gpus) : std::nullopt)
                    .set("gpu_memory_mib", has_gpu_memory ? std::optional(each.gpu_memory_bytes >> 20) : std::nullopt));
  return Json::object()
      .set("nodes", usage.nodes)
      .set("cpus", usage.allocated.cpus)
      .set("memory_mib", usage.allocated.memory_mib)
      .set("gpus", usage.allocated.gpus)
      .set("idle_gpus", usage.idle_gpus)
      .set("interval_seconds", usage.interval_s)
      .set("problem", usage.problem)
      .set("samples", samples);
}

Result<std::string> output_pattern(const model::Job& job, const Asked& asked) {
  const model::JobRequest& request = *job.request;
  const std::string stream = asked.parameter("stream");
  if (!asked.viewer.may(Action::read_output, {.uid = request.user_id}))
    return fail(Errc::access_denied, "only the job's owner can view its output");
  if (!stream.empty() && stream != "stdout" && stream != "stderr")
    return fail(Errc::einval, "invalid stream; allowed: stdout, stderr");
  if (!request.batch || job.batch_host.empty())
    return fail(Errc::not_supported, "only a batch job that has started has an output file");
  const bool is_stderr = stream == "stderr" && !request.std_err.empty();
  return (is_stderr ? request.std_err : request.std_out).str();
}

http::Response refuse_remote(const State& state, const model::Job& job) {
  return refusal(409, fmt::format("the job is running on cluster {}; ask there",
                                  state.federation.names(model::cluster_bit(job.fed->holder))));
}

/// A tail can begin inside a UTF-8 character.
std::string_view tail_text(const wire::JobOutputResponse& output) {
  std::string_view text = output.tail;
  if (output.size <= text.size()) return text;
  for (int i = 0; i < 3 && !text.empty() && (text.front() & 0xc0) == 0x80; ++i) text.remove_prefix(1);
  return text;
}

/// Asks the nodes, since only the leader has the samples that detect a stall.
io::Task<> deliver_wait(ctld::Controller& c, model::Job job, io::OneShot<Result<void>> to) {
  ctld::JobFiles files(c, c.leader.delivery(), job);
  Result<void> runs;
  if (recovery::should_progress(job)) {
    const auto sample = co_await files.sample();
    if (!sample) runs = fail(sample.error());
    if (sample && sample->counts_steps)
      if (const auto steps = co_await files.step_output(0, kNodesAtOnce); steps.problem) runs = fail(*steps.problem);
  }
  if (runs) runs = co_await files.check_waits(kNodesAtOnce);
  to.set(std::move(runs));
}

io::Task<LiveUsage> summed_usage(ctld::Controller& c, const State& state, const model::Job& job) {
  const std::vector<model::NodeShare>& shares = job.allocation->shares;
  std::vector<const model::Node*> nodes(std::min(shares.size(), kNodesAtOnce));
  for (std::size_t i = 0; i < nodes.size(); ++i) nodes[i] = state.node(shares[i].node);
  std::vector<NodeUsage> responses = co_await usage_on(c, nodes, job.id.v);
  LiveUsage usage;
  std::vector<std::vector<wire::UsageSample>> series;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    NodeUsage& node = responses[i];
    if (!node || node->interval_s == 0) {
      usage.problem = node ? "usage is not sampled (JobAcctGatherType, JobAcctGatherFrequency)" : node.error().text;
      usage.is_node_silent |= !node && node.error().code != Errc::not_supported;
      continue;
    }
    ++usage.nodes;
    usage.allocated.cpus += shares[i].cpus;
    usage.allocated.memory_mib += static_cast<std::int64_t>(shares[i].memory_mib);
    usage.allocated.gpus += gpus_of(shares[i]);
    usage.idle_gpus += idle_gpus_on(shares[i], job, *node);
    usage.interval_s = node->interval_s;
    usage.idle_period_s = std::max(usage.idle_period_s, node->idle_period_s);
    if (!node->jobs.empty() && !node->jobs.front().samples.empty())
      series.push_back(std::move(node->jobs.front().samples));
  }
  usage.samples = summed(series, usage.interval_s);
  co_return usage;
}

}  // namespace

io::Task<LiveUsage> live_usage(ctld::Controller& c, const State& state, const model::Job& job) {
  constexpr std::uint64_t kWaitTimeoutMs = 4000;  // a node gives a file system 3 s
  const auto deadline = io::Deadline::in_ms(kWaitTimeoutMs);
  const io::OneShot<Result<void>> runs(c.loop);
  io::spawn(deliver_wait(c, job, runs));
  LiveUsage usage = co_await summed_usage(c, state, job);
  if (usage.is_node_silent) co_return usage;
  if (const auto found = co_await runs.wait(deadline); found && !*found) usage.wait = found->error();
  co_return usage;
}

io::Task<http::Response> job_usage(ctld::Controller& c, const Asked& asked) {
  const auto job = find_job(*asked.state, asked.viewer, asked.subject);
  if (!job) co_return refusal(job.error());
  if (!asked.viewer.may(Action::inspect_job, **job))
    co_return refusal(403, "only the job's owner and operators can view its usage");
  if ((*job)->runs_elsewhere()) co_return refuse_remote(*asked.state, **job);
  if (!has_live_usage(**job)) co_return refusal(409, "the job is not running");
  const LiveUsage usage = co_await summed_usage(c, *asked.state, **job);
  co_return asked.answer(usage_json(usage));
}

io::Task<http::Response> job_output(ctld::Controller& c, const Asked& asked) {
  const auto job = find_job(*asked.state, asked.viewer, asked.subject);
  if (!job) co_return refusal(job.error());
  if ((*job)->runs_elsewhere()) co_return refuse_remote(*asked.state, **job);
  co_return co_await output_of(c, asked, **job);
}

io::Task<http::Response> output_of(ctld::Controller& c, const Asked& asked, const model::Job& job) {
  const auto pattern = output_pattern(job, asked);
  if (!pattern) co_return refusal(pattern.error());
  ctld::JobFiles files(c, c.leader.delivery(), job);
  const auto output = co_await files.tail(*pattern);
  if (!output) co_return refusal(output.error());
  if (!output->error.empty()) co_return refusal(409, fmt::format("cannot read {}: {}", output->path, output->error));
  co_return asked.answer(Json::object()
                             .set("path", output->path)
                             .set("size", output->size)
                             .set("truncated", output->size > output->tail.size())
                             .set("text", tail_text(*output)));
}

const std::map<std::string, std::int64_t>& IdleGpus::by_partition() {
  const conf::Config& config = *controller_.config;
  if (!config.gres_plugins.contains("gpu") || config.job_acct_gather_type == "jobacct_gather/none")
    counts_.clear();
  else if (next_count_.left_ms() == 0)
    io::spawn(count());
  return counts_;
}

io::Task<> IdleGpus::count() {
  next_count_ = io::Deadline::never();
  const ctld::Replica::Snapshot state = controller_.replica.snapshot();
  std::vector<const model::Node*> nodes;
  state->nodes.for_each([&](std::uint64_t, const auto& node) {
    if (!node->jobs.empty() && node->config.gres.contains("gpu")) nodes.push_back(node.get());
    return true;
  });
  std::map<std::string, std::int64_t> counts;
  for (const auto& partition : state->partitions) counts[partition->name] = 0;
  std::uint64_t interval_s = 1;
  for (std::size_t first = 0; first < nodes.size(); first += kNodesAtOnce) {
    const auto some = std::span(nodes).subspan(first, std::min(kNodesAtOnce, nodes.size() - first));
    const std::vector<NodeUsage> responses = co_await usage_on(controller_, some, 0);
    for (std::size_t i = 0; i < some.size(); ++i) {
      if (!responses[i]) continue;
      interval_s = std::max<std::uint64_t>(interval_s, responses[i]->interval_s);
      for (const JobId id : some[i]->jobs) {
        const model::Job* job = state->job(id);
        if (const auto* share = job && job->allocation ? job->allocation->share_on(some[i]->id) : nullptr)
          counts[job->partition] += idle_gpus_on(*share, *job, *responses[i]);
      }
    }
  }
  counts_ = std::move(counts);
  next_count_ = io::Deadline::in_ms(2000 * interval_s);
}

}  // namespace flurm::api
