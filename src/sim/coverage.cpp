// sim/coverage.cpp — see coverage.hpp.
#include "sim/coverage.hpp"

#include <sys/mman.h>
#include <utility>
#include "fmt/ranges.h"
#include "state/command.hpp"

namespace flurm::sim {
namespace {

constexpr std::size_t kCommands = std::variant_size_v<state::CommandKinds>;
bool* reached = nullptr;

template <std::size_t... index>
std::vector<std::string_view> command_names(std::index_sequence<index...>) {
  return {state::command_name(std::variant_alternative_t<index, state::CommandKinds>{})...};
}

}  // namespace

void start_coverage() {
  void* memory = mmap(nullptr, kCommands, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  FLURM_CHECK(memory != MAP_FAILED, "shared memory");
  reached = static_cast<bool*>(memory);
}

void note_reached(std::size_t command) { reached[command] = true; }

std::string coverage_report() {
  const auto names = command_names(std::make_index_sequence<kCommands>{});
  std::vector<std::string_view> missed;
  for (std::size_t i = 0; i < kCommands; ++i)
    if (!reached[i]) missed.push_back(names[i]);
  return fmt::format("reached {} of {} commands; never reached: {}", kCommands - missed.size(), kCommands,
                     fmt::join(missed, " "));
}

}  // namespace flurm::sim
