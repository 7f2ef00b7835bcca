// jobcomp/elasticsearch.cpp — the only place that knows cpp-httplib's client; see receivers.hpp.
#include <fcntl.h>
#include <httplib.h>
#include <sys/socket.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <optional>

#include "fmt/format.h"
#include "jobcomp/receivers.hpp"

namespace flurm::jobcomp {
namespace {

constexpr std::chrono::seconds kConnectPatience{10}, kAnswerPatience{30};
constexpr std::size_t kAnswerBytesMax = 1U << 20, kAnswerBytesTold = 400;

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
  return status == 413 || (status == 400 && (answer.contains("mapper_parsing_exception") ||
                                             answer.contains("document_parsing_exception")));
}

void post_all(const Url& url, std::span<const std::string> documents, Interruption& interruption, Delivered& out) {
  httplib::Client client(url.origin);
  client.set_keep_alive(true);
  client.set_tcp_nodelay(true);
  client.set_url_encode(false);
  client.set_connection_timeout(kConnectPatience);
  client.set_read_timeout(kAnswerPatience);
  client.set_write_timeout(kAnswerPatience);
  client.set_socket_options([&](int socket) { interruption.watch(socket); });
  if (!url.user.empty()) client.set_basic_auth(url.user, url.password);
  for (const std::string& document : documents) {
    if (interruption.raised()) return;
    std::string answer;
    httplib::Request request;
    request.method = "POST";
    request.path = url.path;
    request.set_header("Content-Type", "application/json");
    request.body = document;
    request.content_receiver = [&](const char* data, std::size_t size, std::uint64_t, std::uint64_t) {
      return answer.append(data, size).size() <= kAnswerBytesMax;
    };
    const httplib::Result result = client.send(request);
    if (!result) {
      out.trouble = fmt::format("{}: no response ({})", url.origin, httplib::to_string(result.error()));
      return;
    }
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

void Interruption::raise() {
  const std::lock_guard lock(mutex_);
  raised_ = true;
  if (socket_) shutdown(socket_.get(), SHUT_RDWR);
}

void Interruption::watch(int socket) {
  const std::lock_guard lock(mutex_);
  socket_ = exec::Fd(fcntl(socket, F_DUPFD_CLOEXEC, 0));
  if (raised_) shutdown(socket, SHUT_RDWR);
}

Delivered post_to_elasticsearch(const std::string& url, std::span<const std::string> documents,
                                Interruption& interruption) {
  Delivered out;
  const auto parsed = parse_url(url);
  try {
    if (parsed)
      post_all(*parsed, documents, interruption, out);
    else
      out.trouble = "invalid JobCompLoc: expected a URL such as http://HOST:9200/INDEX/_doc";
  } catch (const std::exception& error) {
    out.trouble = error.what();
  }
  return out;
}

}  // namespace flurm::jobcomp
