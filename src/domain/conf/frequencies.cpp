// conf/frequencies.cpp — see frequencies.hpp.
#include "conf/frequencies.hpp"

#include "conf/lines.hpp"

namespace flurm::conf {

std::string kernel_governor(std::uint32_t governor) {
  for (const Word& word : kGovernors)
    if (word.value == governor) return lower(word.name);
  return {};
}

Result<GpuFrequency> parse_gpu_frequency(std::string_view text, GpuFrequency defaults) {
  static constexpr Word kLevels[] = {
      {"low", 0x80000001}, {"medium", 0x80000002}, {"high", 0x80000003}, {"highm1", 0x80000004}};
  constexpr std::string_view kMemory = "memory=";
  GpuFrequency out = defaults;
  for (std::string_view part : split_list(text)) {
    if (same_word(part, "verbose")) {
      out.verbose = true;
      continue;
    }
    const bool is_memory = same_word(part.substr(0, kMemory.size()), kMemory);
    if (is_memory) part.remove_prefix(kMemory.size());
    auto value = parse_word(part, kLevels);
    while (part.size() > 1 && part.front() == '0') part.remove_prefix(1);  // not octal
    if (!value) value = parse_number(part, 0, 0x7fffffff);
    if (!value)
      return fail(Errc::einval, "'{:.32}' is not a GPU frequency; allowed: low, medium, high, highm1 or MHz", part);
    (is_memory ? out.memory : out.graphics) = static_cast<std::uint32_t>(*value);
  }
  return out;
}

}  // namespace flurm::conf
