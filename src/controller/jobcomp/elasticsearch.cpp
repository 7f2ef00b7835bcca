// jobcomp/elasticsearch.cpp — see receivers.hpp.
#include <algorithm>
#include <charconv>
#include <optional>

#include "fmt/format.h"
#include "jobcomp/receivers.hpp"

namespace flurm::jobcomp {
namespace {

constexpr std::size_t kAnswerBytesTold = 400;

struct Url {
  std::string origin, path, user, password;
};

std::string percent_decoded(std::string_view text) {
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    unsigned code = 0;
    const bool coded = text[i] == '%' && i + 2 < text.size() &&
                       std::from_chars(&text[i + 1], &text[i + 1] + 2, code, 16).ptr == &text[i + 1] + 2;
    out += coded ? static_cast<char>(code) : text[i];
    if (coded) i += 2;
  }
  return out;
}

/// Without a scheme it is http, as for Slurm's libcurl.
std::optional<Url> parse_url(std::string_view text) {
  const std::string scheme = text.starts_with("https://") ? "https://" : "http://";
  if (text.starts_with(scheme)) text.remove_prefix(scheme.size());
  std::string_view host = text.substr(0, text.find('/'));
  Url url;
  url.path = host.size() == text.size() ? "/" : text.substr(host.size());
  if (const std::size_t at = host.rfind('@'); at != std::string_view::npos) {
    const std::size_t colon = std::min(host.find(':'), at);
    url.user = percent_decoded(host.substr(0, colon));
    if (colon < at) url.password = percent_decoded(host.substr(colon + 1, at - colon - 1));
    host.remove_prefix(at + 1);
  }
  if (host.empty() || host.front() == ':') return std::nullopt;
  if (const std::size_t colon = host.rfind(':'); colon != std::string_view::npos && host.back() != ']') {
    std::uint16_t port = 0;
    const char* const end = host.data() + host.size();
    if (std::from_chars(host.data() + colon + 1, end, port).ptr != end || port == 0) return std::nullopt;
  }
  url.origin = scheme + std::string(host);
  return url;
}

/// Other answers of 400 are about the index or the address, and would be given to every document.
bool is_about_document(int status, const std::string& answer) {
  static constexpr std::string_view kCauses[] = {"mapper_parsing_exception",
                                                 "document_parsing_exception",
                                                 "max_bytes_length_exceeded_exception",
                                                 "immense term",
                                                 "strict_dynamic_mapping_exception",
                                                 "cannot be changed from type",
                                                 "Limit of total fields",
                                                 "json_parse_exception",
                                                 "x_content_parse_exception",
                                                 "script_exception",
                                                 "fail_processor_exception"};
  const auto is_named = [&](std::string_view cause) { return answer.contains(cause); };
  return status == 413 || (status == 400 && std::ranges::any_of(kCauses, is_named));
}

void post_all(const Url& url, std::span<const std::string> documents, Interruption& interruption, Delivered& out) {
  http_client::Client client({.origin = url.origin,
                              .user = url.user,
                              .password = url.password,
                              .keep_alive = true,
                              .interruption = &interruption});
  for (const std::string& document : documents) {
    if (interruption.raised()) return;
    const auto result =
        client.send({.method = "POST", .target = url.path, .content_type = "application/json", .body = document});
    if (!result) {
      out.trouble = result.error().text;
      return;
    }
    const std::string& answer = result->body;
    if (result->status != 200 && result->status != 201) {
      std::string why = fmt::format("{}: HTTP {}; {}", url.origin, result->status, answer.substr(0, kAnswerBytesTold));
      if (!is_about_document(result->status, answer)) {
        out.trouble = std::move(why);
        return;
      }
      out.refusals.push_back({out.count, std::move(why)});
    }
    ++out.count;
  }
}

}  // namespace

Delivered post_to_elasticsearch(const std::string& url, std::span<const std::string> documents,
                                Interruption& interruption) {
  Delivered out;
  const auto parsed = parse_url(url);
  if (parsed)
    post_all(*parsed, documents, interruption, out);
  else
    out.trouble = "invalid JobCompLoc: expected a URL such as http://HOST:9200/INDEX/_doc";
  return out;
}

}  // namespace flurm::jobcomp
