// cli/redaction.hpp — removes secrets and users' data from the files of a support bundle.
#pragma once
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
  void add_secret(std::string_view secret);
  /// Removes known secrets, and the log fields that can hold a request's bytes or a script's output.
  std::string scrub(std::string_view text) const;

 private:
  std::set<std::string> secrets_;
};

}  // namespace flurm::cli
