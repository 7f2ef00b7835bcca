// exec/new_file.hpp — creates a file safely in a directory that others may write.
#pragma once
#include <sys/types.h>
#include <string>
#include <string_view>
#include "base/result.hpp"
#include "exec/fd.hpp"

namespace flurm::exec {

/// A file that this process created itself, so nobody can have prepared it or linked it elsewhere. Write it only
/// through its descriptor. It is removed unless commit() succeeds. The umask applies to `mode`. Errors of all
/// functions: io.
class NewFile {
 public:
  /// Has a random name that ends in ".new" until commit() renames it to `path`.
  static Result<NewFile> replacing(const std::string& path, mode_t mode);
  /// Has its name at once, and fails if that is taken.
  static Result<NewFile> exclusive(const std::string& path, mode_t mode);
  /// The same two, where `directory` is already open and is the one that contains `path`.
  static Result<NewFile> replacing(Fd directory, const std::string& path, mode_t mode);
  static Result<NewFile> exclusive(Fd directory, const std::string& path, mode_t mode);

  NewFile(NewFile&&) = default;
  NewFile& operator=(NewFile&&) = delete;
  ~NewFile();

  /// Open for reading and writing.
  int fd() const { return file_.get(); }
  Result<void> write(std::string_view bytes);
  /// Call one of these two, once.
  Result<void> commit();
  /// The contents and the name are on disk when this returns.
  Result<void> commit_durably();

 private:
  NewFile(Fd directory, std::string path, std::string name, mode_t mode);
  static Result<NewFile> create(Fd directory, const std::string& path, std::string name, mode_t mode);

  Fd directory_;
  std::string path_;
  std::string name_;  // its current name in directory_
  Fd file_;
  bool committed_ = false;
};

}  // namespace flurm::exec
