// leader/jobs/job_files.cpp — see job_files.hpp.
#include "leader/jobs/job_files.hpp"

#include <algorithm>
#include <vector>

#include "codec/unpack.hpp"
#include "io/clock.hpp"
#include "io/worker.hpp"
#include "leader/jobs/user_record.hpp"
#include "recovery/stall.hpp"

namespace flurm::ctld {
namespace {

constexpr std::size_t kPathBytesMax = 300;

/// An error begins with a path of any length, and ends with the cause.
std::string shortened(const std::string& error) {
  return error.size() <= kPathBytesMax ? error : "..." + error.substr(error.size() - kPathBytesMax);
}

wire::JobOutputRequest output_request_for(const model::Job& job, std::string pattern) {
  const model::JobRequest& request = *job.request;
  return {.uid = request.user_id,
          .gid = request.group_id,
          .job_id = job.id.v,
          .array_job_id = job.array ? job.array->array_job.v : 0,
          .array_task_id = job.array ? job.array->task : kNoVal32,
          .restart_count = job.restart_count,
          .sluid = job.sluid,
          .pattern = std::move(pattern),
          .job_name = request.name.str(),
          .work_dir = request.work_dir.str()};
}

}  // namespace

io::Task<wire::UserFileRequest> JobFiles::request_for(std::string pattern) {
  conf::LaunchOptions options(context_.config->launch_params);
  options.enable_nss_slurm = false;  // the groups' names are not needed
  auto looking = io::on_worker(
      context_.loop, [&users = context_.users, job = job_, options] { return user_record(users, job, options); });
  const UserRecord user = co_await looking;
  const wire::UserFileRequest request{output_request_for(job_, std::move(pattern)), user.name, user.gids};
  co_return request;
}

template <class Response>
io::Task<Result<Response>> JobFiles::ask_batch_host(wire::MsgType type, wire::MsgType older_type, std::string pattern) {
  const auto state = context_.replica.snapshot();
  const model::Node* node = state->node(job_.batch_host);
  if (!node) co_return fail(Errc::invalid_node_name, "the job's node no longer exists");
  if (runs_slurmd(*node)) co_return fail(Errc::not_supported, "node {} does not run flurmnd", job_.batch_host);
  const wire::UserFileRequest request = co_await request_for(std::move(pattern));
  Result<rpc::Response> response = co_await delivery_.ask(*node, type, codec::pack(request, wire::kNewestVersion));
  if (response && response->type() != type) {
    type = older_type;
    response = co_await delivery_.ask(*node, type, codec::pack(request.file, wire::kNewestVersion));
  }
  if (!response) co_return fail(Errc::communications_connection, "node {} is not responding", job_.batch_host);
  if (response->type() != type) co_return fail(Errc::not_supported, "node {} needs a newer flurmnd", job_.batch_host);
  co_return codec::unpack<Response>(response->body(), response->version());
}

io::Task<Result<wire::JobOutputResponse>> JobFiles::tail(std::string pattern) {
  return ask_batch_host<wire::JobOutputResponse>(wire::kUserOutput, wire::kJobOutput, std::move(pattern));
}

io::Task<Result<bool>> JobFiles::sample_file(std::string pattern, bool may_be_missing, Sample& files) {
  const auto file =
      co_await ask_batch_host<wire::JobProgressResponse>(wire::kUserProgress, wire::kJobProgress, pattern);
  if (!file) co_return fail(file.error());
  const bool is_awaited = file->is_missing && may_be_missing;
  const std::string path = file->path.substr(0, kPathBytesMax);
  if (!file->error.empty() && !is_awaited)
    co_return fail(Errc::io, "{}{}{}", path, path.empty() ? "" : ": ", file->error);
  files.digest = files.digest * 31 + file->digest + (is_awaited ? 1 : 0);
  files.paths += (files.paths.empty() ? "" : " and ") + path + (is_awaited ? ", which does not exist," : "");
  co_return !is_awaited;
}

io::Task<Result<JobFiles::Sample>> JobFiles::sample() {
  const model::JobRequest& request = *job_.request;
  const std::vector<std::string> patterns = recovery::output_files(request);
  if (patterns.empty() && request.stall_file.empty()) co_return fail(Errc::not_supported, "the job has no output file");
  Sample files;
  if (!request.stall_file.empty()) {
    const Result<bool> exists = co_await sample_file(request.stall_file.str(), true, files);
    if (!exists) co_return fail(exists.error());
    if (*exists) co_return files;
  }
  // A job still writes to an output file that was moved or deleted.
  for (const std::string& pattern : patterns) {
    const Result<bool> exists = co_await sample_file(pattern, false, files);
    if (!exists) co_return fail(exists.error());
  }
  files.counts_steps = job_.next_step != 0;
  co_return files;
}

io::Task<> JobFiles::deliver_step_output(std::size_t rank, std::string request, io::OneShot<StepOutput> to) {
  const auto state = context_.replica.snapshot();
  const model::Node* node = state->node(job_.allocation->shares[rank].node);
  StepOutput output{.rank = rank, .problem = {}};
  const auto note_problem = [&](Errc code, std::string_view text) {
    output.problem = Error{code, fmt::format("node {} {}", node->config.name, text)};
  };
  if (node && runs_slurmd(*node)) {
    note_problem(Errc::not_supported, "does not run flurmnd, so the output of the job's steps is unknown");
  } else if (node) {
    const Result<rpc::Response> response = co_await delivery_.ask(*node, wire::kStepOutput, std::move(request));
    if (!response) {
      note_problem(Errc::communications_connection, "is not responding");
    } else if (const auto found = codec::unpack<wire::StepOutputResponse>(response->body(), response->version());
               response->type() != wire::kStepOutput || !found) {
      note_problem(Errc::not_supported, "needs a newer flurmnd to report the output of the job's steps");
    } else {
      const std::uint64_t now_ms = io::monotonic_ms();
      output.quiet_ms = found->quiet_ms;
      output.at_ms = now_ms - std::min(found->quiet_ms, now_ms);
      if (!found->error.empty()) note_problem(Errc::io, "reports: " + shortened(found->error));
    }
  }
  to.set(std::move(output));
}

io::Task<JobFiles::StepOutput> JobFiles::step_output(std::size_t first, std::size_t count) {
  constexpr std::size_t kNodesAtOnce = 16;
  const wire::UserFileRequest user = co_await request_for("");
  const std::string request = codec::pack(user, wire::kNewestVersion);
  const std::size_t end = std::min(first + count, job_.allocation->shares.size());
  StepOutput latest;
  for (std::size_t rank = first; rank < end;) {
    std::vector<io::OneShot<StepOutput>> pending;
    for (; rank < end && pending.size() < kNodesAtOnce; ++rank)
      io::spawn(deliver_step_output(rank, request, pending.emplace_back(context_.loop)));
    for (const auto& each : pending) {
      const Result<StepOutput> found = co_await each.wait(io::Deadline::never());
      if (found->quiet_ms < latest.quiet_ms) latest.rank = found->rank;
      latest.quiet_ms = std::min(latest.quiet_ms, found->quiet_ms);
      latest.at_ms = std::max(latest.at_ms, found->at_ms);
      if (!latest.problem) latest.problem = found->problem;
    }
  }
  co_return latest;
}

io::Task<Result<void>> JobFiles::check_waits(std::size_t nodes_max) {
  const auto state = context_.replica.snapshot();
  const std::string request = codec::pack(wire::JobUsageRequest{job_.id.v}, wire::kNewestVersion);
  for (const model::NodeShare& share : job_.allocation->shares) {
    if (nodes_max-- == 0) break;
    const model::Node* node = state->node(share.node);
    if (!node) continue;
    auto asking = runs_slurmd(*node) ? delivery_.ask(*node, wire::MsgType::REQUEST_PING)
                                     : delivery_.ask(*node, wire::kJobSleep, request);
    const Result<rpc::Response> response = co_await asking;
    if (!response) co_return fail(Errc::communications_connection, "node {} is not responding", node->config.name);
    if (response->code() == Errc::eagain)
      co_return fail(Errc::eagain, "a process on node {} is waiting for a file system or a device", node->config.name);
  }
  co_return Result<void>{};
}

}  // namespace flurm::ctld
