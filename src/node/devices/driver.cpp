// devices/driver.cpp — see driver.hpp.
#include "devices/driver.hpp"

#include <algorithm>
#include <filesystem>

#include "base/words.hpp"
#include "exec/fd.hpp"
#include "fmt/format.h"

namespace flurm::devices {

std::string gpu_type(std::string_view name) {
  std::string type(name);
  for (char& c : type) c = c == ' ' ? '_' : lower_letter(c);
  return type;
}

std::string no_links(std::size_t own, std::size_t count) {
  std::vector<int> links(count);
  links[own] = -1;
  return fmt::format("{}", fmt::join(links, ","));
}

std::string first_line(const std::string& file) {
  const std::string text = exec::read_small_file(file);
  return text.substr(0, text.find('\n'));
}

std::vector<std::string> list_directory(const std::string& directory) {
  std::vector<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(directory, error), end; !error && entry != end; entry.increment(error))
    names.push_back(entry->path().filename());
  std::ranges::sort(names);
  return names;
}

Result<std::uint32_t> pick_frequency(std::uint32_t requested, std::vector<std::uint32_t> available, bool is_gpu) {
  if (available.empty()) return fail(Errc::io, "the driver lists no frequencies");
  std::ranges::sort(available);
  const std::size_t last = available.size() - 1;
  switch (requested) {
    case exec::kFrequencyLow:
      return available.front();
    case exec::kFrequencyMedium:
      return available[is_gpu ? last - last / 2 : last / 2];
    case exec::kFrequencyHighM1:
      return available[last == 0 ? 0 : last - 1];
    default:
      return *std::ranges::lower_bound(available, std::min(requested, available.back()));
  }
}

}  // namespace flurm::devices
