// cli/tar_archive.cpp — see tar_archive.hpp. The format is "ustar" of POSIX's pax(1).
#include "cli/tar_archive.hpp"

#include <string_view>
#include "fmt/format.h"

namespace flurm::cli {
namespace {

constexpr std::size_t kTarBlock = 512;

std::string tar_header(std::string_view name, char type, unsigned mode, std::size_t size, std::time_t time) {
  constexpr std::size_t kNameMax = 100, kMode = 100, kUid = 108, kGid = 116, kSize = 124, kTime = 136, kChecksum = 148,
                        kType = 156, kMagic = 257, kVersion = 263;
  std::string header(kTarBlock, '\0');
  const auto put = [&](std::size_t offset, std::string_view text) { header.replace(offset, text.size(), text); };
  put(0, name.substr(0, kNameMax));
  put(kMode, fmt::format("{:07o}", mode));
  put(kUid, "0000000");
  put(kGid, "0000000");
  put(kSize, fmt::format("{:011o}", size));
  put(kTime, fmt::format("{:011o}", time));
  put(kChecksum, "        ");
  header[kType] = type;
  put(kMagic, "ustar");
  put(kVersion, "00");
  unsigned checksum = 0;
  for (const char byte : header) checksum += static_cast<unsigned char>(byte);
  put(kChecksum, fmt::format("{:06o}", checksum) + '\0');
  return header;
}

}  // namespace

std::string tar_archive(const std::string& directory, const std::map<std::string, std::string>& files,
                        std::time_t time) {
  constexpr char kRegularFile = '0', kDirectory = '5';
  std::string archive = tar_header(directory + "/", kDirectory, 0700, 0, time);
  for (const auto& [name, text] : files) {
    archive += tar_header(fmt::format("{}/{}", directory, name), kRegularFile, 0600, text.size(), time);
    archive.append(text).append((kTarBlock - text.size() % kTarBlock) % kTarBlock, '\0');
  }
  return archive.append(2 * kTarBlock, '\0');
}

}  // namespace flurm::cli
