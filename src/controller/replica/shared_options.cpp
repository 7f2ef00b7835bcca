// replica/shared_options.cpp — see shared_options.hpp.
#include "replica/shared_options.hpp"

#include <filesystem>

#include "fmt/format.h"
#include "replicated_log/shared_directory.hpp"

namespace flurm::ctld {
namespace {

bool lies_below(const std::filesystem::path& path, const std::filesystem::path& directory) {
  const std::filesystem::path relative = path.lexically_normal().lexically_relative(directory.lexically_normal());
  return !relative.empty() && *relative.begin() != "..";
}

}  // namespace

replog::SharedOptions shared_options(const std::string& state_save_location, const std::string& data_dir,
                                     const Membership& membership) {
  const auto copy_of = [](const cluster::Member& member) {
    return fmt::format("{}.{}", replog::kCopyName, member.name);
  };
  replog::SharedOptions shared;
  shared.path = state_save_location;
  shared.is_single = membership.members.size() == 1;
  if (shared.is_single && !lies_below(data_dir, state_save_location)) shared.own_copy = replog::kCopyName;
  if (membership.members.size() == 2) {
    const cluster::Member& other = membership.members[1 - membership.self];
    shared.own_copy = copy_of(membership.own());
    shared.other_copy = copy_of(other);
    shared.other = other.id;
  }
  for (const std::string& name : {std::string(replog::kCopyName), copy_of(membership.own())})
    if (name != shared.own_copy) shared.unused_copies.push_back(name);
  return shared;
}

}  // namespace flurm::ctld
