// conf/yaml.hpp — YAML and JSON as a tree of values, read by libyaml. As in Slurm, aliases are not supported.
#pragma once
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.hpp"

namespace flurm::conf {

struct Yaml {
  enum class Kind : unsigned char { null, boolean, integer, number, string, list, dictionary };
  Kind kind = Kind::null;
  std::string text;  ///< of a value, without quotes
  std::vector<Yaml> items;
  struct Member;
  std::vector<Member> members;  ///< in the order of the file
  int line = 0;                 ///< of a member: where its name stands

  /// Null when there is none of that name.
  const Yaml* find(std::string_view name) const;
};

struct Yaml::Member {
  std::string name;
  Yaml value;
};

/// "dictionary", "64 bit integer": as Slurm calls them in what it says of a file.
std::string_view kind_name(Yaml::Kind kind);

inline constexpr std::size_t kYamlBytesMax = 16 << 20, kYamlValuesMax = 1'000'000;
inline constexpr int kYamlDepthMax = 32;

/// The only document of `text`. Errors: einval, with the line.
Result<Yaml> parse_yaml(std::string_view text);

/// Slurm's spellings: "true", "t", "yes", "y", "on", their opposites, and numbers. Empty is false.
std::optional<bool> yaml_bool(std::string_view word);

}  // namespace flurm::conf
