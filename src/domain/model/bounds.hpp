// model/bounds.hpp — how much users may send, for controller and node alike. All errors are pathname_too_long, which
// Slurm says of any text.
#pragma once
#include <cstddef>
#include <span>
#include <string>
#include <string_view>

#include "base/result.hpp"

namespace flurm::model {

/// For texts from users that have no limit of their own.
inline constexpr std::size_t kTextBytesMax = std::size_t{1} << 20;

Result<void> check_length(std::string_view name, std::string_view text, std::size_t most);

/// As the kernel counts arguments and variables: with a zero and a pointer for each.
std::size_t bytes_for_exec(std::span<const std::string> words);

/// What a script or a task is started with, and the variables that go to prologs and epilogs.
Result<void> check_command(std::span<const std::string> arguments, std::span<const std::string> environment,
                           std::span<const std::string> spank_environment);

/// What one text may have where so many tasks or components each show it, and are recorded with it.
std::size_t share_of_text(std::size_t records);

/// Within its share, with "..." in place of the rest. For texts that are only shown.
std::string cut_to_share(std::string text, std::size_t records);

/// `hosts` as its user wrote it, unless it is beyond its share or has far more names than the cluster has `nodes`: then
/// the same hosts, each once and in ranges. What cannot be read stays as it is, for others to refuse.
std::string short_host_list(std::string hosts, std::size_t records, std::size_t nodes);

}  // namespace flurm::model
