// exec/cgroup_files.hpp — directories and files of a cgroup file system, of either version.
#pragma once
#include <sys/types.h>

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "exec/cgroup_spec.hpp"

namespace flurm::exec {

/// The v1 hierarchies that jobs may use.
inline constexpr std::array<const char*, 5> kCgroupV1Controllers{"freezer", "cpuset", "memory", "cpuacct", "devices"};

/// v2 if the unified hierarchy is mounted at `root`.
CgroupVersion cgroup_version_at(const std::string& root);
bool is_cgroup(const std::string& directory);

/// `parent`/`below`, or `parent` if `below` is empty.
std::string cgroup_child(const std::string& parent, std::string_view below);
/// Each directory from a child of `top` down to `top`/`below`.
std::vector<std::string> cgroup_chain(const std::string& top, std::string_view below);
/// `directory` and all cgroups below it, parents first.
std::vector<std::string> cgroup_subtree(const std::string& directory);

// Errors of the next four: node_fork_failed (out of memory, which a job can cause), else node_setup_environment.

/// Creates the missing directories of cgroup_chain().
Result<void> create_cgroups(const std::string& top, std::string_view below);
Result<void> write_cgroup(const std::string& directory, std::string_view file, std::string_view value);
/// pid 0 is the caller.
Result<void> move_to_cgroup(const std::string& directory, pid_t pid);
/// v2: makes the controllers available to the children of `directory`.
Result<void> enable_controllers(const std::string& directory, std::span<const std::string> controllers);

/// Sets a swap limit. A kernel without swap accounting has no such file, which is an error only if swap is in use.
Result<void> write_swap_limit(const std::string& directory, std::string_view file, std::uint64_t bytes);

/// Without the final newline; empty if it cannot be read.
std::string read_cgroup(const std::string& directory, std::string_view file);
/// The number on the line "`key` NUMBER" of `text`, or without a key the number that `text` starts with.
std::optional<std::uint64_t> cgroup_number(std::string_view text, std::string_view key = {});
/// The processes in `directory` itself.
std::vector<pid_t> cgroup_members(const std::string& directory);
/// The processes in its whole subtree.
std::vector<pid_t> cgroup_processes(const std::string& directory);

/// Removes the subtree of `top`/`below`, then the ancestors below `top` that this leaves empty. False while the subtree
/// has processes.
bool remove_cgroups(const std::string& top, std::string_view below);

}  // namespace flurm::exec
