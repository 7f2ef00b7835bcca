// acct/cause_comment.cpp — see cause_comment.hpp.
#include "acct/cause_comment.hpp"

#include "fmt/format.h"

namespace flurm::acct {
namespace {

constexpr std::string_view kCauseKey = "cause=";

std::string joined_comments(std::string_view first, std::string_view second) {
  return fmt::format("{}{}{}", first, first.empty() ? "" : "; ", second);
}

}  // namespace

std::string with_cause(std::string_view comment, std::string_view cause, std::string_view decision) {
  return joined_comments(comment, fmt::format("{}{}{}{}", kCauseKey, cause, decision.empty() ? "" : ": ", decision));
}

std::string merged_comment(const std::string& stored, const std::string& reported) {
  if (reported.empty()) return stored;
  const bool is_bare_cause = stored.starts_with(kCauseKey) && !stored.contains(' ');
  if (!reported.starts_with(kCauseKey) || is_bare_cause) return reported;
  return stored.contains(kCauseKey) ? stored : joined_comments(stored, reported);
}

}  // namespace flurm::acct
