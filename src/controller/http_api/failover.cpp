// http_api/failover.cpp — see failover.hpp.
#include "http_api/failover.hpp"

#include "base/words.hpp"
#include "http/tunnel.hpp"
#include "http_api/secret.hpp"
#include "http_client/client.hpp"
#include "transport/proof.hpp"

namespace flurm::api {
namespace {

struct Standby {
  std::string name;  ///< of the controller; empty for a port of the tunnel, which shares the cookie
  std::string origin;
};

/// As a browser writes it, which leaves the scheme's default port out.
std::string browser_origin(const std::string& host, std::uint16_t port, bool tls) {
  const std::string origin = http_client::origin_of(host, port, tls);
  return port == (tls ? 443 : 80) ? origin.substr(0, origin.rfind(':')) : origin;
}

/// `all` without the origin of the request; nothing if that is not among them.
std::vector<Standby> others_among(std::vector<Standby> all, const http::Request& request) {
  const std::string own = fmt::format("{}://{}", request.is_encrypted ? "https" : "http", header_of(request, "host"));
  if (std::erase_if(all, [&](const Standby& each) { return same_word(each.origin, own); }) == 0) all.clear();
  return all;
}

std::vector<Standby> standbys_of(const ctld::Controller& c, std::uint16_t port, const http::Request& request) {
  std::vector<Standby> by_address, by_name, by_tunnel;
  for (const conf::ControllerHost& host : c.config->controllers) {
    const auto tunnel_port = static_cast<std::uint16_t>(http::kFirstTunnelPort + by_tunnel.size());
    by_address.push_back({host.name, browser_origin(host.addr, port, request.is_encrypted)});
    by_name.push_back({host.name, browser_origin(host.name, port, request.is_encrypted)});
    by_tunnel.push_back({"", browser_origin("localhost", tunnel_port, request.is_encrypted)});
  }
  for (const auto* all : {&by_address, &by_name, &by_tunnel})
    if (std::vector<Standby> others = others_among(*all, request); !others.empty()) return others;
  return {};
}

/// That of its SlurmctldHost line, which the key Controllers may replace as the name of the member.
std::string own_host_name(const ctld::Controller& c) {
  const auto& hosts = c.config->controllers;
  for (const std::string* name : {&c.member_name, &c.build_facts.host})
    for (const conf::ControllerHost& each : hosts)
      if (same_word(each.name, *name)) return each.name;
  return c.member_name;
}

/// What a session and a controller share. The stored digest is the key, but it is not enough to make a ticket.
struct SessionKeys {
  std::uint32_t uid;
  std::string digest, controller;

  std::string challenge() const { return fmt::format("{}.{}", uid, hexadecimal(derive("challenge"))); }
  std::string proof() const { return hexadecimal(derive("proof")); }
  std::string pad() const { return derive("ticket"); }
  std::string derive(std::string_view purpose) const {
    return cluster::proof(digest, fmt::format("{} {}", purpose, controller));
  }
};

/// For this controller, and each session of the user whom a challenge or a ticket names.
std::vector<SessionKeys> keys_of_sessions(const ctld::Controller& c, const State& state, std::uint32_t uid) {
  std::vector<SessionKeys> keys;
  if (const state::UserSignIns* own = state.sign_ins.find(uid))
    for (const state::SignIn& each : own->sessions) keys.push_back({uid, each.digest, own_host_name(c)});
  return keys;
}

}  // namespace

std::string standby_sources(const ctld::Controller& c, std::uint16_t http_port, const http::Request& request) {
  std::string sources;
  for (const Standby& each : standbys_of(c, http_port, request)) {
    const std::size_t open = each.origin.find('['), close = each.origin.find(']');
    // The syntax of a policy has no IPv6 addresses.
    sources +=
        " " + (open == std::string::npos ? each.origin : std::string(each.origin).replace(open, close + 1 - open, "*"));
  }
  return sources;
}

Json standbys_json(const ctld::Controller& c, const Asked& asked) {
  const Secret session = cookie_of(c, asked.request);
  Json list = Json::list();
  for (const Standby& each : standbys_of(c, asked.process.http_port, asked.request)) {
    const bool has_ticket = asked.viewer.proof == Proof::session && !each.name.empty();
    const SessionKeys keys{session.uid(), session.digest(), each.name};
    list.add(Json::object()
                 .set("name", each.name)
                 .set("origin", each.origin)
                 .set("challenge", has_ticket ? keys.challenge() : "")
                 .set("proof", has_ticket ? keys.proof() : "")
                 .set("ticket", has_ticket ? session.masked(keys.pad()).text : ""));
  }
  return list;
}

bool is_from_standby(const ctld::Controller& c, std::uint16_t http_port, const http::Request& request) {
  return std::ranges::any_of(standbys_of(c, http_port, request),
                             [&](const Standby& each) { return same_word(each.origin, header_of(request, "origin")); });
}

io::Task<http::Response> prove_standby(ctld::Controller& c, const Asked& asked) {
  const std::string challenge = asked.parameter("challenge");
  std::string proof;
  for (const SessionKeys& keys : keys_of_sessions(c, *c.replica.snapshot(), Secret{challenge}.uid()))
    if (cluster::same_bytes(keys.challenge(), challenge)) proof = keys.proof();
  http::Response response = asked.answer(Json::object().set("cluster", c.config->cluster_name).set("proof", proof));
  if (is_from_standby(c, asked.process.http_port, asked.request))
    response.headers += fmt::format("Access-Control-Allow-Origin: {}\r\n", header_of(asked.request, "origin"));
  co_return response;
}

io::Task<http::Response> resume_session(ctld::Controller& c, const Asked& asked) {
  constexpr std::string_view kField = "ticket=";
  const http::Request& request = asked.request;
  if (const auto encrypted = check_encrypted(c, request); !encrypted) co_return refusal(encrypted.error());
  if (!request.body.starts_with(kField)) co_return refusal(400, "the body must be a form with the field 'ticket'");
  const Secret ticket{request.body.substr(kField.size())};
  const auto state = c.replica.snapshot();
  http::Response response = done();  // if the session has ended, the page offers to sign in
  for (const SessionKeys& keys : keys_of_sessions(c, *state, ticket.uid())) {
    const Secret session = ticket.masked(keys.pad());
    if (!session.is_among(*state, &state::UserSignIns::sessions)) continue;
    log(Level::info, "api.session_resumed", {{"uid", session.uid()}, {"peer", request.peer}});
    response = with_cookie(c, request, session);
  }
  response.status = 303;
  response.headers += "Location: ../\r\n";
  co_return response;
}

}  // namespace flurm::api
