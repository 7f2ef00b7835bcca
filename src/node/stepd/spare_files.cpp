// stepd/spare_files.cpp — see spare_files.hpp.
#include "stepd/spare_files.hpp"

#include <poll.h>
#include <unistd.h>

#include <cstdio>

#include "exec/step_key.hpp"
#include "fmt/format.h"

namespace flurm::stepd {
namespace {

/// Whoever waits to be accepted means the step before: he must neither wait on, nor reach the next.
bool is_called(SpareFiles::Kind kind, const exec::Fd& file) {
  pollfd callers{file.get(), POLLIN, 0};
  return kind != SpareFiles::Kind::state && poll(&callers, 1, 0) != 0;
}

}  // namespace

SpareFiles::~SpareFiles() {
  for (const Kept& kept : kept_)
    if (kept.file) unlink(kept.path.c_str());
  rmdir(directory_.c_str());
}

void SpareFiles::keep(Kind kind, exec::Fd file, const std::string& path) {
  Kept& kept = kept_.at(std::to_underlying(kind));
  if (kept.path.empty())
    kept.path = fmt::format("{}/{}{}.{}", directory_, exec::kSparePrefix, getpid(), std::to_underlying(kind));
  if (!file || std::rename(path.c_str(), kept.path.c_str()) != 0) {
    unlink(path.c_str());
    return;
  }
  kept.file = std::move(file);
  if (kind == Kind::state ? ftruncate(kept.file.get(), 0) == 0 : !is_called(kind, kept.file)) return;
  unlink(kept.path.c_str());
  kept.file.reset();
}

exec::Fd SpareFiles::take(Kind kind, const std::string& path) {
  Kept& kept = kept_.at(std::to_underlying(kind));
  exec::Fd file = std::move(kept.file);
  if (!file || (!is_called(kind, file) && std::rename(kept.path.c_str(), path.c_str()) == 0)) return file;
  unlink(kept.path.c_str());
  return {};
}

}  // namespace flurm::stepd
