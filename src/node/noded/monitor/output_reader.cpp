// noded/monitor/output_reader.cpp — see output_reader.hpp.
#include "noded/monitor/output_reader.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <cstring>
#include <thread>

#include "exec/as_user.hpp"
#include "exec/fd.hpp"
#include "exec/output_pattern.hpp"
#include "io/timer.hpp"

namespace flurm::noded {
namespace {

constexpr std::size_t kReadsPerUser = 4, kReadsMax = 128;
constexpr std::uint64_t kReadTimeoutMs = 3000, kReadPollMs = 5;

struct TailRead {
  wire::JobOutputResponse response;
  std::atomic<bool> is_done = false;
};

/// Returns the error. This thread keeps root's capabilities other than those for files, and could follow links in
/// /proc that the user cannot. Therefore the file must also belong to the user.
std::string read_tail(const exec::Identity& user, wire::JobOutputResponse& out) {
  const exec::AsUser as_user(user);
  if (!as_user.ready()) return "cannot switch to the job's user";
  const exec::Fd located(open(out.path.c_str(), O_PATH | O_CLOEXEC));  // opening a device or FIFO has effects
  struct stat info{};
  if (!located || fstat(located.get(), &info) != 0) return std::strerror(errno);
  if (!S_ISREG(info.st_mode) || info.st_uid != user.uid) return "it is not a regular file that the job's user owns";
  const exec::Fd file(open(fmt::format("/proc/self/fd/{}", located.get()).c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  if (!file || fstat(file.get(), &info) != 0) return std::strerror(errno);
  out.size = static_cast<std::uint64_t>(info.st_size);
  std::string tail(std::min(out.size, wire::JobOutputResponse::kTailBytes), '\0');
  const ssize_t got = pread(file.get(), tail.data(), tail.size(), static_cast<off_t>(out.size - tail.size()));
  if (got < 0) return std::strerror(errno);
  out.tail = tail.substr(0, static_cast<std::size_t>(got));
  return "";
}

void start_tail_read(const std::shared_ptr<TailRead>& read, const exec::Identity& user) try {
  std::thread([read, user] {
    read->response.error = read_tail(user, read->response);
    read->is_done = true;
  }).detach();
} catch (const std::system_error& error) {
  read->response.error = error.what();
  read->is_done = true;
}

}  // namespace

io::Task<wire::JobOutputResponse> OutputReader::read(wire::JobOutputRequest request) {
  wire::JobOutputResponse failure{.path = request.pattern,
                                  .error = "the file system or name service is not responding"};
  std::erase_if(reads_, [](const auto& each) { return each.second.expired(); });
  if (reads_.count(request.uid) >= kReadsPerUser || reads_.size() >= kReadsMax) co_return failure;
  const auto read = std::make_shared<TailRead>();
  reads_.emplace(request.uid, read);

  auto looking = node_.identity_for({.uid = request.uid, .gid = request.gid});
  const Result<exec::Identity> user = co_await looking;
  if (!user) {
    failure.error = user.error().text;
    co_return failure;
  }
  const exec::OutputNames names{.job_id = request.job_id,
                                .array_job_id = request.array_job_id,
                                .array_task_id = request.array_task_id,
                                .host = node_.setup.facts.host_name,
                                .user = user->name,
                                .job_name = request.job_name,
                                .work_dir = request.work_dir,
                                .restart_count = request.restart_count,
                                .sluid = request.sluid};
  failure.path = read->response.path = exec::batch_output_path(request.pattern, names);
  start_tail_read(read, *user);
  // Polled, because the thread may outlive the loop.
  for (const auto deadline = io::Deadline::in_ms(kReadTimeoutMs); !read->is_done;) {
    if (deadline.left_ms() == 0) co_return failure;
    auto pause = io::sleep(node_.loop, kReadPollMs);
    co_await pause;
  }
  co_return std::move(read->response);
}

}  // namespace flurm::noded
