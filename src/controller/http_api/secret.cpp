// http_api/secret.cpp — see secret.hpp.
#include "http_api/secret.hpp"

#include "base/numbers.hpp"
#include "conf/lines.hpp"
#include "io/clock.hpp"
#include "io/random.hpp"
#include "transport/proof.hpp"

namespace flurm::api {
namespace {

constexpr std::size_t kRandomBytes = 16;

/// Tunnels to several clusters share the cookies of localhost.
std::string cookie_prefix(const ctld::Controller& c) {
  return "flurm-" + hexadecimal(cluster::digest(c.config->cluster_name)).substr(0, 8) + "=";
}

}  // namespace

std::string hexadecimal(std::string_view bytes) {
  std::string text;
  for (const char byte : bytes) text += fmt::format("{:02x}", static_cast<unsigned char>(byte));
  return text;
}

Secret Secret::make(const SignInOwner& owner) {
  return {fmt::format("{}.{}-{}.{}", owner.uid, hexadecimal(io::random_bytes(kRandomBytes)), owner.account_digest,
                      owner.name_digest)};
}

std::uint32_t Secret::uid() const {
  return as_number<std::uint32_t>(text.substr(0, text.find('.'))).value_or(kNoVal32);
}

SignInOwner Secret::owner() const {
  if (std::ranges::count(text, '.') != 2) return {.uid = uid()};
  const std::size_t dash = text.find('-'), dot = text.rfind('.');
  return {uid(), text.substr(dot + 1), dash < dot ? text.substr(dash + 1, dot - dash - 1) : ""};
}

std::string Secret::digest() const { return hexadecimal(cluster::digest(text)); }

bool Secret::is_among(const State& state, std::vector<state::SignIn> state::UserSignIns::* kind) const {
  const state::UserSignIns* own = state.sign_ins.find(uid());
  return own != nullptr && state::is_valid(own->*kind, digest(), io::now());
}

Secret Secret::masked(std::string_view pad) const {
  FLURM_CHECK(pad.size() >= kRandomBytes);
  const std::size_t first = text.find('.') + 1;
  if (first == 0 || text.size() < first + 2 * kRandomBytes) return {};
  std::string random;
  for (std::size_t i = 0; i < kRandomBytes; ++i) {
    const auto byte = as_number<unsigned>(text.substr(first + 2 * i, 2), 16);
    if (!byte) return {};
    random += static_cast<char>(*byte ^ static_cast<unsigned char>(pad[i]));
  }
  return {std::string(text).replace(first, 2 * kRandomBytes, hexadecimal(random))};
}

Secret cookie_of(const ctld::Controller& c, const http::Request& request) {
  for (const std::string_view each : conf::split_list(header_of(request, "cookie"), ";, "))
    if (each.starts_with("flurm-") && each.starts_with(cookie_prefix(c)))
      return {std::string(each.substr(each.find('=') + 1))};
  return {};
}

/// Without Path, a browser sends it to the API's directory, wherever a proxy has put that.
http::Response with_cookie(const ctld::Controller& c, const http::Request& request, const Secret& session) {
  const bool is_secure = request.is_encrypted || header_of(request, "origin").starts_with("https:");
  http::Response response = done();
  response.headers = fmt::format("Set-Cookie: {}{}; Max-Age={}; HttpOnly; SameSite=Strict{}\r\n", cookie_prefix(c),
                                 session.text, session.text.empty() ? 0 : c.web.session_s, is_secure ? "; Secure" : "");
  return response;
}

}  // namespace flurm::api
