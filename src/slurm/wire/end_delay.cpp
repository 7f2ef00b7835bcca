// wire/end_delay.cpp — see end_delay.hpp.
#include "wire/end_delay.hpp"

#include <algorithm>

namespace flurm::wire {
namespace {

bool is_end_delay(const TresRec& entry) { return entry.type == "flurm" && entry.name == "end_delay"; }

}  // namespace

void set_end_delay(std::optional<JobAcctInfo>& usage, TimeS end, TimeS now) {
  constexpr std::int64_t kUsualDelayS = 2;
  if (!usage) return;
  if (usage->tres_list) std::erase_if(*usage->tres_list, is_end_delay);
  if (!end || now - end <= kUsualDelayS) return;
  if (!usage->tres_list) usage->tres_list.emplace();
  usage->tres_list->push_back({.count = static_cast<std::uint64_t>(now - end), .name = "end_delay", .type = "flurm"});
}

TimeS delayed_end(const std::optional<JobAcctInfo>& usage, TimeS now) {
  if (!usage || !usage->tres_list) return {};
  const auto entry = std::ranges::find_if(*usage->tres_list, is_end_delay);
  if (entry == usage->tres_list->end() || entry->count >= static_cast<std::uint64_t>(now.v)) return {};
  return now - static_cast<std::int64_t>(entry->count);
}

}  // namespace flurm::wire
