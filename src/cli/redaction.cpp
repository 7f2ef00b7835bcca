// cli/redaction.cpp — see redaction.hpp.
#include "cli/redaction.hpp"

#include <unistd.h>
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

/// What is between the first "://" and the last '@' of a word. A password may contain '/' and '@'.
std::string_view user_information(std::string_view word) {
  const std::size_t scheme = word.find("://"), at = word.rfind('@');
  if (scheme == word.npos || at == word.npos || at < scheme) return {};
  return word.substr(scheme + 3, at - scheme - 3);
}

/// `parts` are views of `text`, in order.
std::string with_parts_redacted(std::string_view text, const std::vector<std::string_view>& parts) {
  std::string result;
  std::size_t copied = 0;
  for (const std::string_view part : parts) {
    if (part.empty()) continue;
    const auto offset = static_cast<std::size_t>(part.data() - text.data());
    result.append(text.substr(copied, offset - copied)).append(kRedacted);
    copied = offset + part.size();
  }
  return result.append(text.substr(copied));
}

std::string without_user_information(std::string_view line) {
  std::vector<std::string_view> parts = conf::split_list(line, " ");
  std::ranges::transform(parts, parts.begin(), user_information);
  return with_parts_redacted(line, parts);
}

std::string without_whole_value(std::string_view line, std::string_view value) {
  const auto is_boundary = [&](std::size_t at) {
    return at >= line.size() || std::string_view(" =\"',;&:\\").contains(line[at]);
  };
  std::vector<std::string_view> parts;
  for (std::size_t at = line.find(value); at != line.npos; at = line.find(value, at + value.size()))
    if ((at == 0 || is_boundary(at - 1)) && is_boundary(at + value.size()))
      parts.push_back(line.substr(at, value.size()));
  return with_parts_redacted(line, parts);
}

}  // namespace

void Redactor::add_secret(std::string_view key, std::string_view secret) {
  // CookieFile, AccountingStoragePass and others name a file.
  const bool is_path = secret.starts_with('/') && access(std::string(secret).c_str(), F_OK) == 0;
  if (!secret.empty() && !is_path && !key.ends_with("lifespan")) keys_by_secret_.emplace(secret, key);
}

std::string Redactor::redact_value(const std::string& key, std::string_view value) {
  if (mentions_secret(key)) add_secret(key, value);
  if (mentions_secret(key) || conf::lower(key).ends_with("env")) return std::string(kRedacted);
  const std::string_view user = user_information(value);
  add_secret(key, user.substr(user.find(':') + 1));  // without a colon, all of it is a token
  const std::string rest = with_parts_redacted(value, {user});
  std::vector<std::string_view> secrets;
  for (const std::string_view option : conf::split_list(rest, ",&;?")) {
    const std::size_t equals = option.find('=');
    if (equals == option.npos || !mentions_secret(option.substr(0, equals))) continue;
    secrets.push_back(option.substr(equals + 1));
    add_secret(option.substr(0, equals), secrets.back());
  }
  return with_parts_redacted(rest, secrets);
}

std::string Redactor::configuration(const std::vector<conf::Line>& lines) {
  std::string text;
  for (const conf::Line& line : lines) {
    for (const auto& [key, value] : line.pairs)
      text += fmt::format("{0}={1}{2}{1} ", key, value.contains(' ') ? "\"" : "", redact_value(key, value));
    text.back() = '\n';
  }
  public_settings_ += text;
  return text;
}

std::string Redactor::scrub(std::string_view text) const {
  std::vector<std::string_view> secrets;
  for (const auto& [secret, key] : keys_by_secret_)
    if (!public_settings_.contains(secret)) secrets.emplace_back(secret);
  std::string kept;
  for (const auto part : std::views::split(text, '\n')) {
    const std::string_view line(part.begin(), part.end());
    if (line.empty()) continue;
    std::size_t cut = line.npos;
    for (const std::string_view field : {" body=", " output=", " said=", ".said "})
      if (const std::size_t at = line.find(field); at != line.npos) cut = std::min(cut, at + field.size());
    std::string clean = without_user_information(line.substr(0, cut));
    for (const std::string_view secret : secrets) clean = without_whole_value(clean, secret);
    kept.append(clean).append(cut == line.npos ? "" : kRedacted).push_back('\n');
  }
  return kept;
}

std::set<std::string> Redactor::keys_revealed_by(std::string_view text) const {
  std::set<std::string> keys;
  for (const auto& [secret, key] : keys_by_secret_)
    if (text.contains(secret)) keys.insert(key);
  return keys;
}

std::string without_yaml_comments(std::string_view text) {
  std::string kept;
  for (const auto part : std::views::split(text, '\n')) {
    std::string_view line(part.begin(), part.end());
    if (line.starts_with('#')) continue;
    // Also within quotes: to lose the end of a value is the lesser harm.
    line = line.substr(0, std::min(line.find(" #"), line.find("\t#")));
    kept.append(line).push_back('\n');
  }
  return kept;
}

}  // namespace flurm::cli
