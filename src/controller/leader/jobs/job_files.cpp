// leader/jobs/job_files.cpp — see job_files.hpp.
#include "leader/jobs/job_files.hpp"

#include "codec/unpack.hpp"
#include "io/worker.hpp"
#include "leader/jobs/user_record.hpp"
#include "recovery/stall.hpp"

namespace flurm::ctld {
namespace {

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

template <class Response>
io::Task<Result<Response>> JobFiles::ask_batch_host(wire::MsgType type, wire::MsgType older_type, std::string pattern) {
  const auto state = context_.replica.snapshot();
  const model::Node* node = state->node(job_.batch_host);
  if (!node) co_return fail(Errc::invalid_node_name, "the job's node no longer exists");
  if (runs_slurmd(*node)) co_return fail(Errc::not_supported, "node {} does not run flurmnd", job_.batch_host);
  conf::LaunchOptions options(context_.config->launch_params);
  options.enable_nss_slurm = false;  // the groups' names are not needed
  auto looking = io::on_worker(
      context_.loop, [&users = context_.users, job = job_, options] { return user_record(users, job, options); });
  const UserRecord user = co_await looking;
  const wire::UserFileRequest request{output_request_for(job_, std::move(pattern)), user.name, user.gids};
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

io::Task<Result<JobFiles::Sample>> JobFiles::sample() {
  constexpr std::size_t kPathBytesMax = 300;
  const std::vector<std::string> patterns = recovery::watched_files(*job_.request);
  if (patterns.empty()) co_return fail(Errc::not_supported, "the job has no output file");
  Sample files;
  for (const std::string& pattern : patterns) {
    const auto file =
        co_await ask_batch_host<wire::JobProgressResponse>(wire::kUserProgress, wire::kJobProgress, pattern);
    if (!file) co_return fail(file.error());
    // A job still writes to an output file that was moved or deleted, but it must create the file that it names.
    const bool is_awaited = file->is_missing && !job_.request->stall_file.empty();
    const std::string path = file->path.substr(0, kPathBytesMax);
    if (!file->error.empty() && !is_awaited)
      co_return fail(Errc::io, "{}{}{}", path, path.empty() ? "" : ": ", file->error);
    files.digest = files.digest * 31 + file->digest + (is_awaited ? 1 : 0);
    files.paths += (files.paths.empty() ? "" : " and ") + path + (is_awaited ? ", which does not exist," : "");
  }
  co_return files;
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
