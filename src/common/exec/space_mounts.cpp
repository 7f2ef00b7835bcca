// exec/space_mounts.cpp — see space_mounts.hpp.
#include "exec/space_mounts.hpp"

#include <fcntl.h>
#include <sys/mount.h>
#include <sys/statvfs.h>
#include <algorithm>
#include <filesystem>
#include <ranges>
#include "exec/fd.hpp"

namespace flurm::exec {
namespace {

struct MountOptions {
  unsigned long flags = 0;
  std::string data = "mode=1777";
  bool follows_links = true;
};

MountOptions parse_mount_options(std::string_view text) {
  using Flag = std::pair<std::string_view, unsigned long>;
  constexpr Flag kMountFlags[] = {{"noatime", MS_NOATIME}, {"nodev", MS_NODEV},   {"nodiratime", MS_NODIRATIME},
                                  {"noexec", MS_NOEXEC},   {"nosuid", MS_NOSUID}, {"relatime", MS_RELATIME},
                                  {"ro", MS_RDONLY}};
  MountOptions options;
  for (const auto part : std::views::split(text, ',')) {
    const std::string_view word(part.begin(), part.end());
    if (const Flag* flag = std::ranges::find(kMountFlags, word, &Flag::first); flag != std::end(kMountFlags))
      options.flags |= flag->second;
    else if (word == kNoSymlinks)
      options.follows_links = false;
    else if (!word.empty())
      options.data.append(",").append(word);
  }
  return options;
}

Fd open_mount_point(const std::string& path, bool follows_links) {
  const int flags = O_PATH | O_DIRECTORY | O_CLOEXEC | (follows_links ? 0 : O_NOFOLLOW);
  Fd directory;
  for (const std::filesystem::path& part : std::filesystem::path(path)) {
    if (!part.empty()) directory = Fd(openat(directory.get(), part.c_str(), flags));
    if (!directory) break;
  }
  return directory;
}

}  // namespace

bool mount_private(const std::string& source, const std::string& target, std::string_view options) {
  const MountOptions parsed = parse_mount_options(options);
  const auto mount_on_target = [&](const char* what, const char* type, unsigned long flags) {
    const Fd point = open_mount_point(target, parsed.follows_links);
    return point && mount(what, ("/proc/self/fd/" + std::to_string(point.get())).c_str(), type, flags,
                          type ? parsed.data.c_str() : nullptr) == 0;
  };
  if (source.empty()) return mount_on_target("tmpfs", "tmpfs", MS_NOSUID | MS_NODEV | parsed.flags);
  struct statvfs backing{};
  if (statvfs(source.c_str(), &backing) != 0 || !mount_on_target(source.c_str(), nullptr, MS_BIND)) return false;
  const unsigned long inherited = backing.f_flag & (MS_NOSUID | MS_NODEV | MS_NOEXEC);  // a remount would clear them
  return parsed.flags == 0 || mount_on_target(nullptr, nullptr, MS_REMOUNT | MS_BIND | inherited | parsed.flags);
}

}  // namespace flurm::exec
