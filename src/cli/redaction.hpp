// cli/redaction.hpp — removes secrets and users' data from the files of a support bundle.
#pragma once
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>
#include "conf/lines.hpp"

namespace flurm::cli {

class Redactor {
 public:
  /// The settings, without comments or secret values. Call it first, since it learns the secrets for scrub().
  std::string configuration(const std::vector<conf::Line>& lines);
  void add_secret(std::string_view key, std::string_view secret);
  /// Removes the user information of URLs, the log fields that can hold a request's bytes or a script's output, and
  /// secrets that are a whole value. A secret that is also part of an ordinary setting stays, because the gaps would
  /// reveal it.
  std::string scrub(std::string_view text) const;
  /// The keys whose secret occurs in `text`.
  std::set<std::string> keys_revealed_by(std::string_view text) const;

 private:
  std::string redact_value(const std::string& key, std::string_view value);

  std::map<std::string, std::string> keys_by_secret_;
  std::string public_settings_;
};

std::string without_yaml_comments(std::string_view text);

}  // namespace flurm::cli
