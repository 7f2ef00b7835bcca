// noded/monitor/output_reader.cpp — see output_reader.hpp.
#include "noded/monitor/output_reader.hpp"

#include <algorithm>
#include <cstring>
#include <vector>

#include "codec/unpack.hpp"
#include "exec/job_space.hpp"
#include "exec/output_pattern.hpp"
#include "noded/context/helper_plan.hpp"

namespace flurm::noded {
namespace {

constexpr std::size_t kReadsPerUser = 4, kReadsMax = 128;
constexpr std::uint64_t kReadTimeoutMs = 3000;

/// `namespace_base`: as in HelperLaunch.
Result<JobHelper> start_reader(NodeContext& node, exec::Identity user, std::uint32_t job_id, std::shared_ptr<void> slot,
                               std::string namespace_base = "") {
  // The output can be read after the job's end, when it has no cgroup.
  const bool has_job = node.jobs.find(job_id) && !node.is_terminating(job_id);
  FLURM_TRY(exec::HelperLaunch launch,
            has_job ? plan_helper(node, std::move(user), job_id) : exec::HelperLaunch{.user = std::move(user)});
  if (has_job) launch.namespace_base = std::move(namespace_base);
  FLURM_TRY(JobHelper helper, node.helpers.start(node.setup.supervisor_program, launch));
  helper.keep_until_exit(std::move(slot));
  return helper;
}

/// A user whom neither the controller nor the node can look up gets only the job's primary group.
io::Task<Result<exec::Identity>> identity_of_reader(NodeContext& node, wire::UserFileRequest request) {
  wire::Identity claimed{.uid = request.file.uid, .gid = request.file.gid};
  claimed.pw_name = std::move(request.user_name);
  claimed.gids = std::move(request.gids);
  Result<exec::Identity> user = co_await node.identity_for(claimed);
  if (user || claimed.pw_name.empty()) co_return user;
  claimed.gids.assign(1, claimed.gid);
  co_return co_await node.identity_for(claimed);
}

std::uint64_t digest_of(const wire::JobOutputResponse& output) {
  return std::hash<std::string>()(output.tail) + output.size;
}

bool is_missing(const wire::JobOutputResponse& output) { return output.error == std::strerror(ENOENT); }

/// Asks the job's running steps, and returns their files. Errors: not_supported; those of a step daemon that hangs.
io::Task<Result<StepOutputs::Paths>> running_step_files(NodeJobPtr job) {
  StepOutputs::Paths files;
  const auto steps = job->steps;  // they come and go meanwhile
  for (const auto& [step_id, link] : steps) {
    if (step_id == kBatchStep || step_id == kExternStep || link->over() ||
        link->state().stage == exec::StepStage::starting)
      continue;
    const Result<exec::StepReply> reply = co_await link->ask(exec::StepFrame::ask_output);
    if (link->over()) continue;
    if (!reply && reply.error().code == Errc::timed_out) co_return fail(reply.error());
    if (!link->output())
      co_return fail(Errc::not_supported, "step {} was started by slurmd or an older flurmnd", step_id);
    job->outputs.note_running(*link->output(), io::monotonic_ms());
    for (const UserPath& file : link->output()->files) files.emplace(file.text());
  }
  co_return files;
}

/// Tests the directories of the first files. Errors: io.
io::Task<Result<void>> test_directories(JobHelper& reader, StepOutputs::Paths files) {
  constexpr std::size_t kDirectoriesMax = 4;
  const auto deadline = io::Deadline::in_ms(kReadTimeoutMs);
  StepOutputs::Paths tested;
  for (const std::string& path : files) {
    if (tested.size() == kDirectoriesMax || !tested.insert(path.substr(0, path.rfind('/'))).second) continue;
    auto testing = reader.request(
        {.operation = exec::FileOperation::test_write, .path = path, .size = wire::JobOutputResponse::kTailBytes},
        deadline);
    if (const auto written = co_await testing; !written)
      co_return fail(Errc::io, "{}: cannot be written: {}", path, written.error().text);
  }
  co_return Result<void>{};
}

}  // namespace

Result<wire::UserFileRequest> unpack_file_request(wire::MsgType type, std::string_view body, std::uint16_t version) {
  if (type == wire::kUserOutput || type == wire::kUserProgress || type == wire::kStepOutput)
    return codec::unpack<wire::UserFileRequest>(body, version);
  FLURM_TRY(auto file, codec::unpack<wire::JobOutputRequest>(body, version));
  return wire::UserFileRequest{std::move(file), {}, {}};
}

Result<std::shared_ptr<void>> OutputReader::take_slot(std::uint32_t uid) {
  std::erase_if(reads_, [](const auto& each) { return each.second.expired(); });
  if (reads_.count(uid) >= kReadsPerUser || reads_.size() >= kReadsMax)
    return fail(Errc::eagain, "the file system or name service is not responding");
  std::shared_ptr<void> slot = std::make_shared<bool>();
  reads_.emplace(uid, slot);
  return slot;
}

io::Task<wire::JobOutputResponse> OutputReader::read(
    wire::UserFileRequest request, std::function<bool(const wire::JobOutputResponse&)> needs_write_test) {
  const wire::JobOutputRequest& file = request.file;
  wire::JobOutputResponse response{.path = std::string(file.pattern.text())};
  const auto failure = [&](std::string text) {
    return wire::JobOutputResponse{.path = response.path, .error = std::move(text)};
  };
  const auto slot = take_slot(file.uid);
  if (!slot) co_return failure(slot.error().text);

  const Result<exec::Identity> user = co_await identity_of_reader(node_, request);
  if (!user) co_return failure(user.error().text);
  const exec::OutputNames names{.job_id = file.job_id,
                                .array_job_id = file.array_job_id,
                                .array_task_id = file.array_task_id,
                                .host = node_.setup.facts.host_name,
                                .user = user->name,
                                .job_name = file.job_name,
                                .work_dir = file.work_dir.text(),
                                .restart_count = file.restart_count,
                                .sluid = file.sluid};
  response.path = exec::batch_output_path(file.pattern.text(), names);
  auto reader = start_reader(node_, *user, file.job_id, *slot);
  if (!reader) co_return failure(reader.error().text);
  const auto ask = [&](exec::FileOperation operation) {
    return reader->request({.operation = operation, .path = response.path, .size = wire::JobOutputResponse::kTailBytes},
                           io::Deadline::in_ms(kReadTimeoutMs));
  };
  auto read = co_await ask(exec::FileOperation::read_tail);
  if (read) {
    response.size = read->size;
    response.tail = std::move(read->data);
  } else {
    response.error = read.error().text;
  }
  if (!needs_write_test || !needs_write_test(response)) co_return response;
  const auto tested = co_await ask(exec::FileOperation::test_write);
  co_return tested ? response : failure("cannot be written: " + tested.error().text);
}

io::Task<wire::JobProgressResponse> OutputReader::sample(wire::UserFileRequest request) {
  const std::uint32_t job_id = request.file.job_id;
  wire::JobProgressResponse response;
  if (const NodeJobPtr job = node_.jobs.find(job_id); !job || !job->steps.contains(kBatchStep)) {
    response.error = "the job's script is not running";
    co_return response;
  }
  std::erase_if(digests_, [&](const auto& each) { return !node_.jobs.find(each.first.first); });
  auto reading = read(std::move(request), [this, job_id](const wire::JobOutputResponse& output) {
    if (!output.error.empty()) return is_missing(output);
    const auto [last, is_first] = digests_.try_emplace({job_id, output.path});
    return std::exchange(last->second, digest_of(output)) == digest_of(output) || is_first;
  });
  const wire::JobOutputResponse output = co_await reading;
  co_return wire::JobProgressResponse{output.path, output.error, is_missing(output), digest_of(output)};
}

io::Task<Result<void>> OutputReader::read_step_files(wire::UserFileRequest request, NodeJobPtr job,
                                                     StepOutputs::Paths running) {
  StepOutputs::Paths ended = job->outputs.ended_files();
  if (running.empty() && ended.empty()) co_return Result<void>{};
  const auto slot = take_slot(request.file.uid);
  if (!slot) co_return fail(slot.error());
  const Result<exec::Identity> user = co_await identity_of_reader(node_, request);
  if (!user) co_return fail(user.error());
  const std::string& base = node_.setup.settings.job_container.base_path;
  auto reader = start_reader(node_, *user, job->id(), *slot, exec::has_job_space(base, job->id()) ? base : "");
  if (!reader) co_return fail(reader.error());

  const auto deadline = io::Deadline::in_ms(kReadTimeoutMs);
  const auto read_size = [&](const std::string& path) {
    return reader->request({.operation = exec::FileOperation::read_tail, .path = path, .size = 0}, deadline);
  };
  bool has_output = false;
  for (const std::string& path : ended) {
    std::optional<std::uint64_t> size;
    if (!has_output) {  // one is enough
      const auto file = co_await read_size(path);
      if (!file && deadline.left_ms() == 0) co_return fail(Errc::io, "{}: {}", path, file.error().text);
      if (file) size = file->size;
    }
    has_output = job->outputs.note_ended_file(path, size, io::monotonic_ms());
  }
  StepOutputs::Sizes sizes;
  for (const std::string& path : running) {
    const auto file = co_await read_size(path);
    if (!file) co_return fail(Errc::io, "{}: {}", path, file.error().text);
    sizes[path] = file->size;
  }
  if (job->outputs.note_sizes(std::move(sizes), io::monotonic_ms()) || has_output) co_return Result<void>{};
  running.merge(ended);
  co_return co_await test_directories(*reader, std::move(running));
}

io::Task<wire::StepOutputResponse> OutputReader::sample_steps(wire::UserFileRequest request) {
  const NodeJobPtr job = node_.jobs.find(request.file.job_id);
  wire::StepOutputResponse response;
  if (job) {
    const Result<StepOutputs::Paths> running = co_await running_step_files(job);
    Result<void> sampled = running ? Result<void>{} : fail(running.error());
    if (running) {
      sampled = co_await read_step_files(request, job, *running);
    }
    if (!sampled) response.error = sampled.error().text;
  }
  response.quiet_ms = io::monotonic_ms() - std::max(started_at_ms_, job ? job->outputs.last_ms() : 0);
  co_return response;
}

}  // namespace flurm::noded
