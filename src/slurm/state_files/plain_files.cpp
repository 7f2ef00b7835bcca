// state_files/plain_files.cpp — see plain_files.hpp.
#include "state_files/plain_files.hpp"
#include <algorithm>
#include <cstring>
#include <optional>
#include "base/slurm_releases.hpp"
#include "codec/pack.hpp"

namespace flurm::slurmstate {
namespace {

constexpr std::size_t kNumberBytes = sizeof(std::uint32_t);
constexpr std::uint32_t kRecordEnd = 0xdead3219;

std::optional<std::uint32_t> number_at(std::string_view bytes, std::size_t at) {
  if (at + kNumberBytes > bytes.size()) return std::nullopt;
  std::uint32_t number = 0;
  std::memcpy(&number, &bytes[at], kNumberBytes);
  return number;
}

std::string bytes_of(std::size_t number) {
  const auto narrow = static_cast<std::uint32_t>(number);
  std::string out(kNumberBytes, '\0');
  std::memcpy(out.data(), &narrow, kNumberBytes);
  return out;
}

std::string first_record(std::uint16_t protocol) { return codec::pack(fmt::format("VER{}", protocol), protocol); }

}  // namespace

Result<std::vector<std::string>> read_environment(std::string_view path, std::string_view bytes) {
  const auto count = number_at(bytes, 0);
  if (!count) return fail(Errc::corrupt, "{}: at byte 0: the variable count is missing", path);
  std::vector<std::string> out;
  std::size_t at = kNumberBytes;
  while (out.size() < *count) {
    const std::size_t end = bytes.find('\0', at);
    if (end == bytes.npos)
      return fail(Errc::corrupt, "{}: at byte {}: truncated after {} of {} variables", path, at, out.size(), *count);
    out.emplace_back(bytes.substr(at, end - at));
    at = end + 1;
  }
  if (at != bytes.size()) return fail(Errc::corrupt, "{}: at byte {}: {} bytes left over", path, at, bytes.size() - at);
  return out;
}

std::string write_environment(const std::vector<std::string>& environment) {
  std::string out = bytes_of(environment.size());
  for (const std::string& variable : environment) out.append(variable).push_back('\0');
  return out;
}

Result<Unsent> read_unsent(std::string_view bytes) {
  Unsent out;
  for (std::size_t at = 0; at < bytes.size();) {
    const auto size = number_at(bytes, at);
    if (!size || *size < sizeof(std::uint16_t) || number_at(bytes, at + kNumberBytes + *size) != kRecordEnd)
      return fail(Errc::corrupt, "{}: at byte {}: truncated or malformed record", Unsent::name, at);
    const std::string_view record = bytes.substr(at + kNumberBytes, *size);
    if (at == 0) {
      const auto* protocol = std::ranges::find(wire::kVersions, record, first_record);
      if (protocol == wire::kVersions.end())
        return fail(Errc::corrupt, "{}: at byte 0: unsupported protocol version", Unsent::name);
      out.protocol = *protocol;
    } else {
      out.messages.emplace_back(record);
    }
    at += *size + 2 * kNumberBytes;
  }
  return out;
}

std::string write_unsent(const Unsent& unsent) {
  std::string out;
  const auto add = [&](const std::string& record) { out += bytes_of(record.size()) + record + bytes_of(kRecordEnd); };
  if (!unsent.messages.empty()) add(first_record(unsent.protocol));
  std::ranges::for_each(unsent.messages, add);
  return out;
}

}  // namespace flurm::slurmstate
