// model/bounds.cpp — see bounds.hpp.
#include "model/bounds.hpp"

#include <algorithm>

#include "base/hostlist.hpp"

namespace flurm::model {
namespace {

/// Linux starts no program with more, whatever its limit on the stack is (execve(2)).
constexpr std::size_t kCommandBytesMax = std::size_t{6} << 20;
constexpr std::size_t kVariablesMax = 65536, kSpankVariablesMax = 1024;

Result<void> check_amount(std::size_t amount, std::string_view of, std::size_t most) {
  if (amount <= most) return {};
  return fail(Errc::pathname_too_long, "too many {}: {} (limit {})", of, amount, most);
}

}  // namespace

Result<void> check_length(std::string_view name, std::string_view text, std::size_t most) {
  if (text.size() <= most) return {};
  return fail(Errc::pathname_too_long, "{} is too long: {} bytes (limit {})", name, text.size(), most);
}

std::size_t bytes_for_exec(std::span<const std::string> words) {
  std::size_t bytes = 0;
  for (const std::string& word : words) bytes += word.size() + 1 + sizeof(char*);
  return bytes;
}

Result<void> check_command(std::span<const std::string> arguments, std::span<const std::string> environment,
                           std::span<const std::string> spank_environment) {
  FLURM_TRY_VOID(check_amount(environment.size(), "environment variables", kVariablesMax));
  FLURM_TRY_VOID(check_amount(bytes_for_exec(arguments) + bytes_for_exec(environment),
                              "bytes of arguments and environment variables", kCommandBytesMax));
  FLURM_TRY_VOID(check_amount(spank_environment.size(), "SPANK variables", kSpankVariablesMax));
  return check_amount(bytes_for_exec(spank_environment), "bytes of SPANK variables", kTextBytesMax);
}

std::size_t share_of_text(std::size_t records) {
  constexpr std::size_t kBytesOfAll = std::size_t{8} << 20, kBytesLeast = 1024;
  return std::max(kBytesOfAll / std::max<std::size_t>(records, 1), kBytesLeast);
}

std::string cut_to_share(std::string text, std::size_t records) {
  constexpr std::string_view kRest = "...";
  const std::size_t most = share_of_text(records);
  if (text.size() <= most) return text;
  std::size_t end = most - kRest.size();
  while (end > 0 && (static_cast<unsigned char>(text[end]) & 0xc0) == 0x80) --end;  // not inside a character of UTF-8
  return text.substr(0, end).append(kRest);
}

std::string short_host_list(std::string hosts, std::size_t records, std::size_t nodes) {
  constexpr std::size_t kRepeatsShown = 256;  // --distribution=arbitrary names a node for each task
  if (hosts.size() <= share_of_text(records) && count_hosts(hosts, nodes + kRepeatsShown)) return hosts;
  const auto set = HostSet::parse(hosts);
  return set ? set->str() : hosts;
}

}  // namespace flurm::model
