// conf/support_test.cpp — prints docs/reference/slurm-conf-keys.md.
#include "conf/support.hpp"

#include <gtest/gtest.h>

#include <optional>

#include "base/testing/printed_page.hpp"

namespace flurm::conf {
namespace {

TEST(Support, the_page_of_keys_is_current) {
  std::string page =
      "# The keys of slurm.conf\n\n"
      "What FLURM does with each key of Slurm 22.05 to 26.05. `flurm config check` prints the same for the keys of "
      "one\n"
      "file. What is missing is accepted and has no effect. [Configuration](../admin/configuration.md) "
      "says where a key takes only\n"
      "some of Slurm's values.\n\n"
      "Printed from `src/domain/conf/support.cpp` by `FLURM_UPDATE_GOLDEN=1 conf_test`.\n";
  std::optional<std::string_view> within;
  for (const Verdict& each : all_verdicts()) {
    if (std::exchange(within, each.within) != each.within)
      page += fmt::format("\n## {}\n\n| name | in FLURM |\n|---|---|\n",
                          each.within.empty() ? "Keys that begin a line" : each.within);
    page += fmt::format("| `{}` | {} |\n", each.name, each.text());
  }
  expect_printed_page(FLURM_SOURCE_DIR "/docs/reference/slurm-conf-keys.md", page);
}

}  // namespace
}  // namespace flurm::conf
