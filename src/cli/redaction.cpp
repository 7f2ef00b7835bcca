// cli/redaction.cpp — see redaction.hpp.
#include "cli/redaction.hpp"

#include <algorithm>
#include <array>
#include <ranges>

namespace flurm::cli {
namespace {

constexpr std::string_view kRedacted = "(redacted)";

bool mentions_secret(std::string_view text) {
  constexpr std::array kWords = {"pass", "secret", "cookie", "token"};
  return std::ranges::any_of(kWords, [lower = conf::lower(text)](const char* word) { return lower.contains(word); });
}

/// The password in scheme://user:password@host.
std::string_view url_password(std::string_view value) {
  const std::size_t scheme = value.find("://"), at = value.rfind('@');
  const std::size_t colon = scheme == value.npos ? scheme : value.find(':', scheme + 1);
  return at != value.npos && colon < at ? value.substr(colon + 1, at - colon - 1) : "";
}

}  // namespace

void Redactor::add_secret(std::string_view secret) {
  if (!secret.empty()) secrets_.emplace(secret);
}

std::string Redactor::configuration(const std::vector<conf::Line>& lines) {
  std::string text;
  for (const conf::Line& line : lines) {
    for (const auto& [key, value] : line.pairs) {
      if (mentions_secret(key)) add_secret(value);
      add_secret(url_password(value));
      for (const std::string_view option : conf::split_list(value, ",&;"))
        if (const std::size_t equals = option.find('=');
            equals != option.npos && mentions_secret(option.substr(0, equals)))
          add_secret(option.substr(equals + 1));
      const bool hidden = mentions_secret(key) || conf::lower(key).ends_with("env");
      text += fmt::format("{0}={1}{2}{1} ", key, value.contains(' ') ? "\"" : "", hidden ? kRedacted : value);
    }
    text.back() = '\n';
  }
  return text;
}

std::string Redactor::scrub(std::string_view text) const {
  std::string kept;
  for (const auto part : std::views::split(text, '\n')) {
    const std::string_view line(part.begin(), part.end());
    if (line.empty()) continue;
    std::size_t cut = line.npos;
    for (const std::string_view field : {" body=", " output=", " said=", ".said "})
      if (const std::size_t at = line.find(field); at != line.npos) cut = std::min(cut, at + field.size());
    std::string clean(line.substr(0, cut));
    for (const std::string& secret : secrets_)
      for (std::size_t at = clean.find(secret); at != clean.npos; at = clean.find(secret, at + kRedacted.size()))
        clean.replace(at, secret.size(), kRedacted);
    kept.append(clean).append(cut == line.npos ? "" : kRedacted).push_back('\n');
  }
  return kept;
}

}  // namespace flurm::cli
