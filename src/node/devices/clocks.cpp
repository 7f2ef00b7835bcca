// devices/clocks.cpp — makes the clocks match the claims of the running steps.
#include <unistd.h>

#include <map>

#include "codec/pack.hpp"
#include "devices/tasks.hpp"
#include "exec/fd.hpp"
#include "fmt/format.h"

namespace flurm::devices {
namespace {

struct ChangedClock {
  exec::ClockSetting saved, requested, set;
  std::string error;
};

void fields(codec::Archive& ar, ChangedClock& m) {
  ar("saved", m.saved);
  ar("requested", m.requested);
  ar("set", m.set);
  ar("error", m.error);
}

struct ClockJournal {
  std::uint16_t protocol = exec::kStepProtocol;
  std::map<std::string, ChangedClock> clocks;
};

void fields(codec::Archive& ar, ClockJournal& m) {
  exec::greeting(ar, m.protocol);
  ar("clocks", m.clocks);
}

Result<void> store_journal(const std::string& file, const ClockJournal& journal) {
  if (!journal.clocks.empty()) return exec::replace_file(file, codec::pack(journal, journal.protocol), 0600);
  unlink(file.c_str());
  return {};
}

std::string note_for(const exec::ClockClaim& claim, Driver& driver, ClockJournal& journal) {
  for (const std::string& device : claim.devices)
    if (const std::string& error = journal.clocks[driver.clock_of(device)].error; !error.empty())
      return fmt::format("flurmstepd: warning: cannot set the frequency of {}: {}", device, error);
  if (!claim.verbose || claim.devices.empty()) return {};
  const exec::ClockSetting& set = journal.clocks[driver.clock_of(claim.devices.front())].set;
  std::vector<std::string> parts;
  if (set.memory_mhz != 0) parts.push_back(fmt::format("memory_freq:{}", set.memory_mhz));
  if (set.graphics_mhz != 0) parts.push_back(fmt::format("graphics_freq:{}", set.graphics_mhz));
  return fmt::format("GpuFreq={}", fmt::join(parts, ","));
}

}  // namespace

Result<exec::DeviceResponse> apply_claims(const exec::DeviceRequest& request) {
  FLURM_TRY(const auto driver, open_driver(request));
  std::map<std::string, exec::ClockSetting> claimed;
  for (const exec::ClockClaim& claim : request.claims)
    for (const std::string& device : claim.devices) claimed[driver->clock_of(device)] = claim.setting;

  ClockJournal journal =
      exec::unpack_greeting<ClockJournal>(exec::read_file(request.file, exec::kStepFrameMax).value_or(""))
          .value_or(ClockJournal{});
  const ClockJournal before = journal;
  for (const auto& [clock, setting] : claimed)
    if (!journal.clocks.contains(clock)) journal.clocks[clock].saved = driver->save_clocks(clock);
  for (auto& [clock, changed] : journal.clocks)
    if (!claimed.contains(clock) || claimed[clock] != changed.requested) changed.requested = {};
  FLURM_TRY_VOID(store_journal(request.file, journal));  // first, because we may die in any call

  exec::DeviceResponse response;
  for (const auto& [clock, changed] : before.clocks) {
    if (journal.clocks[clock].requested != exec::ClockSetting{}) continue;
    if (const auto reset = driver->reset_clocks(clock, changed.saved); !reset)
      response.warnings.push_back(fmt::format("cannot reset {}: {}", clock, reset.error().text));
    else if (!claimed.contains(clock))
      journal.clocks.erase(clock);
  }
  for (const auto& [clock, setting] : claimed) {
    ChangedClock& changed = journal.clocks[clock];
    if (std::exchange(changed.requested, setting) == setting && changed.error.empty()) continue;
    const auto set = driver->set_clocks(clock, setting, changed.saved);
    changed.set = set.value_or(exec::ClockSetting{});
    changed.error = set ? "" : set.error().text;
  }
  FLURM_TRY_VOID(store_journal(request.file, journal));
  for (const exec::ClockClaim& claim : request.claims) response.notes.push_back(note_for(claim, *driver, journal));
  return response;
}

}  // namespace flurm::devices
