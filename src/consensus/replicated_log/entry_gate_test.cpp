// replicated_log/entry_gate_test.cpp — which entries are applied after a halt.
#include "replicated_log/entry_gate.hpp"

#include <gtest/gtest.h>

namespace flurm::replog {
namespace {

/// Commits the entries; returns those applied, with "-" for a skipped one.
std::string pass_through(EntryGate& gate, std::uint64_t first, const std::vector<std::string>& entries) {
  std::string applied;
  for (const std::string& entry : entries) {
    if (!gate.push({.index = first++}, entry)) return "error";
    while (const auto next = gate.pop()) applied += next->bytes.value_or("-");
  }
  return applied;
}

TEST(EntryGate, later_entries_wait_for_each_marker) {
  EntryGate gate;
  gate.halt_before(2);
  gate.halt_before(4);
  EXPECT_EQ(pass_through(gate, 1, {"a", "b", "c", "d", "e"}), "a");
  EXPECT_EQ(pass_through(gate, 6, {skip_marker(2)}), "-c");
  EXPECT_EQ(gate.halted_at(), 4U);
  EXPECT_EQ(pass_through(gate, 7, {skip_marker(4)}), "-e--");
  EXPECT_TRUE(gate.is_open_for(8, "f"));
}

TEST(EntryGate, a_member_that_applied_a_skipped_entry_has_diverged) {
  EntryGate gate;
  EXPECT_EQ(pass_through(gate, 1, {"a", skip_marker(1)}), "error");
}

}  // namespace
}  // namespace flurm::replog
