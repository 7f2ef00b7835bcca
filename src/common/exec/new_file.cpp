// exec/new_file.cpp — see new_file.hpp.
#include "exec/new_file.hpp"

#include <fcntl.h>
#include <sys/random.h>
#include <unistd.h>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <utility>

namespace flurm::exec {
namespace {

std::unexpected<Error> cannot_write_new_file(const std::string& path) {
  return fail(Errc::io, "cannot write {}: {}", path, std::strerror(errno));
}

std::string last_component(const std::string& path) { return path.substr(path.rfind('/') + 1); }

Fd open_containing_directory(const std::string& path) {
  const std::string directory = path.substr(0, path.rfind('/') + 1) + ".";
  return Fd(open(directory.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
}

}  // namespace

NewFile::NewFile(Fd directory, std::string path, std::string name, mode_t mode)
    : directory_(std::move(directory)),
      path_(std::move(path)),
      name_(std::move(name)),
      file_(openat(directory_.get(), name_.c_str(), O_RDWR | O_CREAT | O_EXCL | O_NOCTTY | O_CLOEXEC, mode)) {}

NewFile::~NewFile() {
  if (file_ && !committed_) unlinkat(directory_.get(), name_.c_str(), 0);
}

Result<NewFile> NewFile::create(Fd directory, const std::string& path, std::string name, mode_t mode) {
  if (!directory) return cannot_write_new_file(path);
  NewFile file(std::move(directory), path, std::move(name), mode);
  if (!file.file_) return cannot_write_new_file(path);
  return file;
}

Result<NewFile> NewFile::replacing(const std::string& path, mode_t mode) {
  return replacing(open_containing_directory(path), path, mode);
}

Result<NewFile> NewFile::replacing(Fd directory, const std::string& path, mode_t mode) {
  constexpr std::size_t kStemMax = 200;  // leaves room for the suffix within NAME_MAX
  std::uint64_t random = 0;
  if (!directory || getrandom(&random, sizeof random, 0) != sizeof random) return cannot_write_new_file(path);
  return create(std::move(directory), path,
                fmt::format("{}.{:016x}.new", last_component(path).substr(0, kStemMax), random), mode);
}

Result<NewFile> NewFile::exclusive(const std::string& path, mode_t mode) {
  return exclusive(open_containing_directory(path), path, mode);
}

Result<NewFile> NewFile::exclusive(Fd directory, const std::string& path, mode_t mode) {
  return create(std::move(directory), path, last_component(path), mode);
}

Result<void> NewFile::write(std::string_view bytes) {
  if (!write_all(fd(), bytes)) return cannot_write_new_file(path_);
  return {};
}

Result<void> NewFile::commit() {
  const std::string target = last_component(path_);
  if (name_ != target && renameat(directory_.get(), name_.c_str(), directory_.get(), target.c_str()) != 0)
    return cannot_write_new_file(path_);
  committed_ = true;
  return {};
}

Result<void> NewFile::commit_durably() {
  if (fsync(fd()) != 0) return cannot_write_new_file(path_);
  FLURM_TRY_VOID(commit());
  const Fd readable(openat(directory_.get(), ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (readable && fsync(readable.get()) == 0) return {};
  // Without read permission, and on some file systems, a directory cannot be synced alone.
  if ((readable && errno != EINVAL) || syncfs(fd()) != 0) return cannot_write_new_file(path_);
  return {};
}

}  // namespace flurm::exec
