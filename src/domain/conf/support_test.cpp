// conf/support_test.cpp — prints docs/reference/slurm-conf-keys.md.
#include "conf/support.hpp"

#include <gtest/gtest.h>

#include <optional>

#include "base/testing/printed_page.hpp"

namespace flurm::conf {
namespace {

TEST(Support, the_page_of_keys_is_current) {
  std::string page =
      "# slurm.conf keys\n\n"
      "This page lists FLURM's support for each key of Slurm 22.05 to 26.05.\n"
      "`flurm config check` prints the same information for the keys in your file.\n"
      "A key that is not implemented is accepted and has no effect.\n"
      "[Configuration](../admin/configuration.md) lists the keys that support only some of Slurm's values.\n\n"
      "Generated from `src/domain/conf/support.cpp` by `FLURM_UPDATE_GOLDEN=1 conf_test`; do not edit.\n";
  std::optional<std::string_view> within;
  for (const Verdict& each : all_verdicts()) {
    if (std::exchange(within, each.within) != each.within)
      page += fmt::format("\n## {}\n\n| name | in FLURM |\n|---|---|\n",
                          each.within.empty() ? "Top-level keys" : each.within);
    page += fmt::format("| `{}` | {} |\n", each.name, each.text());
  }
  expect_printed_page(FLURM_SOURCE_DIR "/docs/reference/slurm-conf-keys.md", page);
}

}  // namespace
}  // namespace flurm::conf
