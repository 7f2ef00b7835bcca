// cli/control.cpp — see control.hpp. Each request has a connection of its own; JSON is read and written here only.
#include "cli/control.hpp"

#include <algorithm>
#include <cctype>
#include <cstdio>
#include <cstdlib>
#include <nlohmann/json.hpp>

#include "auth/munge.hpp"
#include "auth/request_credential.hpp"
#include "auth/sack.hpp"

namespace flurm::cli {
namespace {

using nlohmann::json;

constexpr std::size_t kPageMax = std::size_t{1} << 20;
constexpr int kMisdirected = 421;  // that one is no member, or not yet
constexpr std::chrono::seconds kQueryTimeout{3}, kCommandTimeout{70};
constexpr std::string_view kApiDisabled =
    "this command needs the HTTP API, which is disabled (HttpPort=0 in flurm.conf)";

Result<http_client::Response> send_to(const Site& site, const std::string& host, const http_client::Request& request,
                                      std::chrono::seconds timeout, std::size_t body_max,
                                      http_client::Interruption* interruption = nullptr) {
  const conf::WebOptions& web = site.web;
  const std::string& name = web.server_name.empty() ? host : web.server_name;
  http_client::Client client({.origin = http_client::origin_of(name, site.http_port, web.uses_tls()),
                              .connect_timeout = kQueryTimeout,
                              .io_timeout = timeout,
                              .response_bytes_max = body_max,
                              .interruption = interruption,
                              .ca_file = web.ca_file,
                              .server_name = web.server_name,
                              .server_address = host});
  return client.send(request);
}

std::string error_of(const http_client::Response& answer) {
  const auto fields = read_fields(answer.body);
  if (fields && fields->contains("error")) return fields->at("error");
  return fmt::format("HTTP status {}: {}", answer.status, answer.body.substr(0, answer.body.find('\n')));
}

Result<std::string> credential_for(const Site& site, const auth::RequestText& request) {
  if (site.sack_sockets.empty()) return auth::sign_request(auth::Munge(site.munge_socket), request);
  return auth::sign_request(auth::SackClient(site.sack_sockets), request);
}

/// Why each controller has not served a request.
class Attempts {
 public:
  void add(const Result<http_client::Response>& answer) {
    reasons_.push_back(answer ? error_of(*answer) : answer.error().text);
    has_answer_ = has_answer_ || answer.has_value();
  }

  std::unexpected<Error> failure() const {
    if (reasons_.empty()) return fail(Errc::communications_connection, "no controller is configured");
    return fail(Errc::communications_connection, "{}{}", has_answer_ ? "" : "no controller is responding: ",
                fmt::join(reasons_, "; "));
  }

 private:
  std::vector<std::string> reasons_;
  bool has_answer_ = false;
};

Result<std::string> authorization_to_read(const Site& site, const std::string& path) {
  const char* token = std::getenv("SLURM_JWT");
  return token && *token ? std::string("Bearer ") + token : credential_for(site, {"GET", path, ""});
}

}  // namespace

Result<std::string> http_get(const Site& site, const std::string& host, const std::string& path) {
  FLURM_TRY(auto answer, send_to(site, host, {.target = path}, kQueryTimeout, kPageMax));
  if (answer.status != 200) return fail(Errc::io, "{}:{}: {}", host, site.http_port, error_of(answer));
  return std::move(answer.body);
}

Result<std::string> order(const Site& site, const std::string& path, const Fields& arguments, std::size_t body_max) {
  if (site.http_port == 0) return fail(Errc::einval, "{}", kApiDisabled);
  json sent = arguments;
  Attempts attempts;
  for (const std::string& host : site.hosts) {
    const std::string body = sent.dump(-1, ' ', false, json::error_handler_t::replace);
    FLURM_TRY(const std::string credential, credential_for(site, {"POST", path, body}));
    const http_client::Request request{.method = "POST",
                                       .target = path,
                                       .authorization = credential,
                                       .content_type = "application/json",
                                       .body = body};
    auto answer = send_to(site, host, request, kCommandTimeout, body_max);
    if (!answer && answer.error().code == Errc::communications_connection) {
      attempts.add(answer);
      continue;
    }
    if (!answer) return fail(Errc::timed_out, "{}; the request may have been executed", answer.error().text);
    if (answer->status == kMisdirected) {
      // A removal may have taken effect all the same; then the next controller no longer knows the name.
      if (auto fields = read_fields(answer->body); fields && (*fields)["was_member"] == "true")
        sent["was_member"] = true;
      attempts.add(answer);
      continue;
    }
    if (answer->status != 200) return fail(Errc::error, "{}", error_of(*answer));
    return std::move(answer->body);
  }
  return attempts.failure();
}

Result<std::string> read_page(const Site& site, const std::string& path, const std::string& query, bool as_user,
                              http_client::Interruption* interruption) {
  if (site.http_port == 0) return fail(Errc::einval, "{}", kApiDisabled);
  Attempts attempts;
  for (const std::string& host : site.hosts) {
    http_client::Request request{.target = path + query};
    if (as_user) {
      FLURM_TRY(request.authorization, authorization_to_read(site, path));
    }
    auto answer = send_to(site, host, request, as_user ? kCommandTimeout : kQueryTimeout, 64 * kPageMax, interruption);
    if (answer && (answer->status == 200 || (answer->status == 503 && path == "/health"))) return std::move(answer->body);
    if (answer && answer->status != kMisdirected) return fail(Errc::error, "{}", error_of(*answer));
    attempts.add(answer);
  }
  return attempts.failure();
}

Error follow_stream(const Site& site, const std::string& host, const std::string& path,
                    const std::function<bool(std::string_view)>& receive, http_client::Interruption& interruption,
                    const std::string& query) {
  constexpr std::chrono::seconds kSilence{25};  // the controller sends something every ten seconds
  if (site.http_port == 0) return {Errc::einval, std::string(kApiDisabled)};
  const auto authorization = authorization_to_read(site, path);
  if (!authorization) return {Errc::access_denied, authorization.error().text};
  const http_client::Request request{.target = path + query, .authorization = *authorization, .on_stream = receive};
  const auto answer = send_to(site, host, request, kSilence, kPageMax, &interruption);
  if (!answer) return answer.error();
  if (answer->status == 200) return {Errc::closed, "the controller closed the connection"};
  constexpr int kRefusals[] = {400, 401, 403, 404, 431};
  return {std::ranges::count(kRefusals, answer->status) != 0 ? Errc::einval : Errc::closed, error_of(*answer)};
}

std::string percent_encoded(std::string_view text) {
  std::string out;
  for (const char each : text) {
    const auto byte = static_cast<unsigned char>(each);
    out += std::isalnum(byte) != 0 ? std::string(1, each) : fmt::format("%{:02X}", byte);
  }
  return out;
}

Result<void> check_job_name(const std::string& name) {
  if (!name.empty() && name.find_first_not_of("0123456789_+[],-:*") == name.npos) return {};
  return fail(Errc::einval, "'{}' is not a valid job ID; use 12, or 12_3 or 12_[1-5] for array tasks", name);
}

Result<Fields> read_fields(const std::string& text) {
  const json object = json::parse(text, nullptr, false);
  if (!object.is_object()) return fail(Errc::corrupt, "the controller's response is not a JSON object");
  Fields out;
  for (const auto& [name, value] : object.items())
    out[name] = value.is_string() ? value.get<std::string>() : value.dump();
  return out;
}

int order_and_print(const std::string& local_dir, const std::string& path, const Fields& arguments) {
  const auto go = [&]() -> Result<std::string> {
    FLURM_TRY(const Site site, find_site(local_dir));
    FLURM_TRY(const std::string answer, order(site, path, arguments));
    FLURM_TRY(Fields fields, read_fields(answer));
    return std::move(fields["message"]);
  };
  const auto message = go();
  if (!message) {
    std::fprintf(stderr, "flurm: %s\n", message.error().text.c_str());
    return 1;
  }
  std::printf("%s\n", message->c_str());
  return 0;
}

}  // namespace flurm::cli
