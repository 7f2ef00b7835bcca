// base/slurm_releases.hpp — the supported Slurm releases (docs/develop/adding-a-slurm-release.md).
#pragma once
#include <array>
#include <cstdint>
#include <string_view>

namespace flurm::wire {

/// One number per release, in the header of every message (slurm 26.05 src/common/slurm_protocol_common.h).
inline constexpr std::uint16_t v22_05 = 0x2600, v23_02 = 0x2700, v23_11 = 0x2800, v24_05 = 0x2900, v24_11 = 0x2a00,
                               v25_05 = 0x2b00, v25_11 = 0x2c00, v26_05 = 0x2d00, v26_11 = 0x2e00;

/// A slurmctld of 22.05 or 23.02 that has no registration of a node speaks to it in the oldest protocol it knows. Of
/// these releases the header is described, and what such a controller begins with; see spoken() in wire/header.hpp.
inline constexpr std::uint16_t v20_11 = 0x2400, v21_08 = 0x2500;

struct SlurmRelease {
  std::uint16_t protocol;
  std::string_view version;  ///< reported to clients of this release, because scripts compare it
};

/// Oldest first. Everything below is derived from this table.
inline constexpr SlurmRelease kSlurmReleases[] = {
    {v22_05, "22.05.8"}, {v23_02, "23.02.8"}, {v23_11, "23.11.11"}, {v24_05, "24.05.8"},
    {v24_11, "24.11.7"}, {v25_05, "25.05.8"}, {v25_11, "25.11.7"},  {v26_05, "26.05.3"},
};

/// Known from a pre-release. Requests in it are answered, but FLURM never chooses it, nor reads its state files.
inline constexpr SlurmRelease kProvisionalRelease{v26_11, "26.11.0"};

inline constexpr auto kVersions = [] {
  std::array<std::uint16_t, std::size(kSlurmReleases)> versions{};
  for (std::size_t i = 0; i < versions.size(); ++i) versions[i] = kSlurmReleases[i].protocol;
  return versions;
}();
inline constexpr std::uint16_t kOldestVersion = kVersions.front(), kNewestVersion = kVersions.back();

/// A Slurm daemon accepts its own protocol and at least the two before it, so each accepts one of these.
inline constexpr auto kProbeVersions = [] {
  std::array<std::uint16_t, (kVersions.size() + 2) / 3> versions{};
  for (std::size_t i = 0; i < versions.size(); ++i) versions[i] = kVersions[3 * i];
  return versions;
}();

constexpr bool released(std::uint16_t version) {
  for (std::uint16_t known : kVersions) {
    if (known == version) return true;
  }
  return false;
}

constexpr bool supported(std::uint16_t version) { return released(version) || version == kProvisionalRelease.protocol; }

/// Such as "22.05.8". For an unsupported protocol it is the newest release.
constexpr std::string_view slurm_version(std::uint16_t version = kNewestVersion) {
  if (version == kProvisionalRelease.protocol) return kProvisionalRelease.version;
  for (const SlurmRelease& release : kSlurmReleases) {
    if (release.protocol == version) return release.version;
  }
  return kSlurmReleases[kVersions.size() - 1].version;
}

/// Such as "22.05", or "?" for an unsupported protocol.
constexpr std::string_view release_name(std::uint16_t version) {
  const std::string_view full = slurm_version(version);
  return supported(version) ? full.substr(0, full.rfind('.')) : "?";
}

}  // namespace flurm::wire
