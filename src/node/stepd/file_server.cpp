// stepd/file_server.cpp — see file_server.hpp.
#include "stepd/file_server.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

#include "codec/pack.hpp"
#include "codec/unpack.hpp"
#include "exec/job_helper_messages.hpp"
#include "exec/remove_tree.hpp"
#include "fmt/format.h"
#include "stepd/connection.hpp"

namespace flurm::stepd {
namespace {

using exec::FileOperation;
using exec::FileRequest;
using exec::FileResponse;

FileResponse file_result(bool succeeded) {
  if (succeeded) return {};
  const int error = errno != 0 ? errno : EIO;
  return {.error = error, .text = std::strerror(error)};
}

class FileServer {
 public:
  explicit FileServer(exec::AsUser user) : user_(user) {}

  FileResponse handle(const FileRequest& request) {
    errno = 0;
    switch (request.operation) {
      case FileOperation::read:
      case FileOperation::read_tail:
        return read(request);
      case FileOperation::make_directory:
        return file_result(mkdir(request.path.c_str(user_), request.mode) == 0);
      case FileOperation::remove_tree: {
        const Result<void> removed = exec::remove_tree(request.path.c_str(user_));
        return removed ? FileResponse() : FileResponse{.error = EIO, .text = removed.error().text};
      }
      case FileOperation::create:
        return create(request);
      case FileOperation::append:
        return file_result(exec::write_all(file_.get(), request.data));
      case FileOperation::close:
        return finish(request);
    }
    return {.error = ENOSYS, .text = "unknown operation"};
  }

 private:
  static FileResponse not_regular() { return {.error = EINVAL, .text = "not a regular file"}; }

  FileResponse read(const FileRequest& request) const {
    const bool is_tail = request.operation == FileOperation::read_tail;
    const char* const path = request.path.c_str(user_);
    struct stat info{};
    if (stat(path, &info) != 0) return file_result(false);  // first, because opening a device or FIFO has effects
    if (is_tail && (!S_ISREG(info.st_mode) || info.st_uid != geteuid()))
      return {.error = EINVAL, .text = "it is not a regular file that the job's user owns"};
    if (!S_ISREG(info.st_mode)) return not_regular();
    const exec::Fd file(open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC));
    if (!file || fstat(file.get(), &info) != 0) return file_result(false);  // a file server's size may have been stale

    FileResponse response{.size = static_cast<std::uint64_t>(info.st_size)};
    const std::uint64_t size_max = std::min<std::uint64_t>(request.size, exec::kFileDataMax);
    if (!is_tail && response.size > size_max)
      return {.error = EFBIG, .text = fmt::format("larger than {} bytes", size_max)};
    response.data.resize(std::min(response.size, size_max));
    const ssize_t n = pread(file.get(), response.data.data(), response.data.size(),
                            static_cast<off_t>(response.size - response.data.size()));
    if (n < 0) return file_result(false);
    response.data.resize(static_cast<std::size_t>(n));
    return response;
  }

  FileResponse create(const FileRequest& request) {
    constexpr int kFlags = O_WRONLY | O_CREAT | O_NONBLOCK | O_NOCTTY | O_CLOEXEC;
    exec::Fd file(open(request.path.c_str(user_), kFlags | (request.overwrite ? O_TRUNC : O_EXCL), request.mode));
    struct stat info{};
    if (!file || fstat(file.get(), &info) != 0) return file_result(false);
    if (!S_ISREG(info.st_mode)) return not_regular();
    file_ = std::move(file);
    return {};
  }

  FileResponse finish(const FileRequest& request) {
    const std::array<timespec, 2> times{{{request.access_time.v, 0}, {request.modification_time.v, 0}}};
    return file_result(fchmod(file_.get(), request.mode) == 0 &&
                       (!request.access_time || futimens(file_.get(), times.data()) == 0) &&
                       close(file_.release()) == 0);
  }

  exec::AsUser user_;
  exec::Fd file_;
};

}  // namespace

int serve_files(exec::AsUser user) {
  (void)!chdir("/");
  FileServer server(user);
  while (const auto frame = read_frame(STDIN_FILENO, exec::kFileFrameMax)) {
    const auto request = codec::unpack<FileRequest>(frame->body, exec::kJobHelperProtocol);
    if (!request) return 1;
    const std::string response = codec::pack(server.handle(*request), exec::kJobHelperProtocol);
    if (!exec::write_all(STDIN_FILENO, exec::step_frame(exec::StepFrame::file_response, response))) return 1;
  }
  return 0;
}

}  // namespace flurm::stepd
