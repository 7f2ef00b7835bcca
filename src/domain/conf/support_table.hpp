// conf/support_table.hpp — the rows of support.tsv, which says what FLURM does with each setting.
#pragma once
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace flurm::conf {

struct Setting {
  enum class State : std::uint8_t { supported, not_needed, missing, critical, unknown };

  std::string_view file;    ///< "slurm.conf"
  std::string_view within;  ///< the key that it is an option of, or that begins its line; else empty
  std::string name;
  State state = State::unknown;
  std::string_view detail{};    ///< the test, the reason, or what happens instead
  std::string_view harmless{};  ///< a value that needs no implementation

  /// "supported", "not needed, because …", "not implemented".
  std::string verdict() const;
};

/// In the order of the table.
std::span<const Setting> all_settings();
/// Ignores case, except in YAML files. Null if the table has no such row.
const Setting* find_setting(std::string_view file, std::string_view within, std::string_view name);
bool has_options(std::string_view file, std::string_view key);

/// Generated from support.tsv.
std::string_view support_table_text();

}  // namespace flurm::conf
