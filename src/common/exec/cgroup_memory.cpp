// exec/cgroup_memory.cpp — see cgroup_memory.hpp.
#include "exec/cgroup_memory.hpp"

#include <algorithm>
#include <tuple>

#include "exec/cgroup_files.hpp"

namespace flurm::exec {
namespace {

struct JobMemoryFiles {
  explicit JobMemoryFiles(const CgroupPath& path)
      : is_v1(path.version == CgroupVersion::v1),
        directory(cgroup_child(cgroup_child(cgroup_child(path.root, is_v1 ? "memory" : ""), path.base), path.job)),
        limit(is_v1 ? "memory.limit_in_bytes" : "memory.max"),
        swap(is_v1 ? "memory.memsw.limit_in_bytes" : "memory.swap.max") {}

  std::uint64_t read(const char* file) const { return cgroup_number(read_cgroup(directory, file)).value_or(kNoVal64); }

  bool is_v1;
  std::string directory;
  const char* limit;
  const char* swap;  ///< in version 1, memory and swap together
};

}  // namespace

Result<void> set_job_memory(const CgroupPath& path, const CgroupLimits& limits) {
  const JobMemoryFiles files(path);
  const auto write_swap = [&] {
    if (limits.swap_bytes == kNoVal64) return Result<void>();
    return write_swap_limit(files.directory, files.swap, limits.swap_bytes + (files.is_v1 ? limits.memory_bytes : 0));
  };
  // In version 1, the limit must never exceed that of memory and swap together.
  if (files.read(files.limit) < limits.memory_bytes) FLURM_TRY_VOID(write_swap());
  FLURM_TRY_VOID(write_cgroup(files.directory, files.limit, std::to_string(limits.memory_bytes)));
  if (files.is_v1)  // only a hint
    std::ignore = write_cgroup(files.directory, "memory.soft_limit_in_bytes", std::to_string(limits.soft_bytes));
  return write_swap();
}

void keep_lower_job_memory(const CgroupPath& path, CgroupLimits& limits) {
  constexpr std::uint64_t kPageBytesMax = 64 << 10;  // the kernel rounds a limit down to whole pages
  const JobMemoryFiles files(path);
  const std::uint64_t present = files.read(files.limit);
  // A cgroup without processes is left over from an earlier run.
  if (present >= limits.memory_bytes || limits.memory_bytes - present < kPageBytesMax ||
      cgroup_processes(files.directory).empty())
    return;
  limits.memory_bytes = present;
  limits.soft_bytes = std::min(limits.soft_bytes, present);
  if (const std::uint64_t swap = files.read(files.swap); limits.swap_bytes != kNoVal64 && swap != kNoVal64)
    limits.swap_bytes = std::min(limits.swap_bytes, swap - (files.is_v1 ? std::min(swap, present) : 0));
}

}  // namespace flurm::exec
