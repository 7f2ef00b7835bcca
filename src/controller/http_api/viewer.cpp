// http_api/viewer.cpp — see viewer.hpp.
#include "http_api/viewer.hpp"

#include "auth/request_credential.hpp"
#include "base/words.hpp"
#include "http_api/sign_in.hpp"
#include "io/worker.hpp"
#include "leader/accounting/accounting_link.hpp"
#include "translate/mcs.hpp"
#include "transport/proof.hpp"

namespace flurm::api {
namespace {

bool has_scheme(const http::Request& request, std::string_view scheme) {
  const std::string_view value = header_of(request, "authorization");
  return same_word(value.substr(0, value.find(' ')), scheme);
}

/// Other schemes, such as Basic, are meant for a proxy.
Proof proof_in_headers(const conf::WebOptions& web, const http::Request& request) {
  if (!web.trusted_proxies.empty() && !header_of(request, web.proxy_user_header).empty()) return Proof::proxy;
  if (has_scheme(request, "Munge") || has_scheme(request, "Slurm")) return Proof::signature;
  return has_scheme(request, "Bearer") || request.headers.contains("x-slurm-user-token") ? Proof::token : Proof::none;
}

/// The address alone would trust every user of the proxy's host.
Result<uid_t> proxied_user(const ctld::Controller& c, const http::Request& request) {
  const std::string peer = request.peer.starts_with("::ffff:") ? request.peer.substr(7) : request.peer;
  if (std::ranges::count(c.web.trusted_proxies, peer) == 0 ||
      !cluster::same_bytes(cluster::digest(header_of(request, "x-flurm-proxy-secret")),
                           cluster::digest(c.web.proxy_secret)))
    return fail(Errc::access_denied, "{} is not in HttpTrustedProxies, or did not send the secret", peer);
  const std::string name(header_of(request, c.web.proxy_user_header).substr(0, 256));
  const auto user = c.users.by_name(name);
  if (!user) return fail(Errc::access_denied, "the proxy names an unknown user, '{}'", name);
  if (c.is_slurm_user(user->uid)) return fail(Errc::access_denied, "root and SlurmUser cannot sign in through a proxy");
  return user->uid;
}

Result<uid_t> sender_of(const ctld::Controller& c, const http::Request& request, Proof proof) {
  const std::string_view value = header_of(request, "authorization");
  if (proof == Proof::proxy) return proxied_user(c, request);
  if (proof == Proof::signature)
    return auth::request_signer(c.authenticator, value, {request.method, request.path, request.body});
  return c.authenticator.token_user(has_scheme(request, "Bearer") ? value.substr(value.find(' ') + 1)
                                                                  : header_of(request, "x-slurm-user-token"));
}

/// A forwarder passes on the Host that its own client has named.
bool names_this_socket(const ctld::Controller& c, const http::Request& request) {
  std::string_view host = header_of(request, "host"), port = request.is_encrypted ? "443" : "80";
  if (const std::size_t colon = host.rfind(':'); colon != host.npos && !host.ends_with(']')) {
    port = host.substr(colon + 1);
    host = host.substr(0, colon);
  }
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  const auto is_named = [&](const conf::ControllerHost& each) {
    return same_word(host, each.name) || same_word(host, each.addr);
  };
  return port == std::to_string(request.local->port) && !host.empty() &&
         (host == request.local->address || same_word(host, "localhost") || same_word(host, c.build_facts.host) ||
          same_word(host, c.web.server_name) || std::ranges::any_of(c.config->controllers, is_named));
}

policy::Actor actor_of(const ctld::Controller& c, const http::Request& request, const auth::User& user) {
  using enum conf::FlurmConf::HttpRead;
  const bool is_reader = c.http_read == anybody || (c.http_read == local && is_from_local_daemon_user(c, request));
  const policy::Identity identity = user.uid == kNoVal32
                                        ? policy::Identity{.is_reader = is_reader}
                                        : policy::Identity{user.uid, user.name, c.is_slurm_user(user.uid)};
  return c.actor(identity).with_accounting_privacy(ctld::accounting_hosts(*c.config).empty() ? 0 : policy::kAllPrivate);
}

}  // namespace

Result<void> check_encrypted(const ctld::Controller& c, const http::Request& request) {
  if (request.is_encrypted || c.web.cert_file.empty()) return {};
  return fail(Errc::access_denied,
              "this controller has a certificate, so it takes links, sessions and tokens only over HTTPS; use "
              "https://, or give the flurm command the controller's HttpCertFile, HttpCaFile and HttpServerName");
}

std::string_view header_of(const http::Request& request, const std::string& name) {
  const auto found = request.headers.find(name);
  return found == request.headers.end() ? std::string_view() : found->second;
}

Result<void> check_same_site(const http::Request& request) {
  if (request.method == "GET" || request.headers.contains("x-flurm-request")) return {};
  return fail(Errc::access_denied, "a browser's request needs the header X-Flurm-Request");
}

io::Task<Result<Viewer>> identify(ctld::Controller& c, const http::Request& request,
                                  std::optional<std::uint32_t> signer) {
  const auth::User anonymous{request.local ? "localhost" : request.peer, kNoVal32, kNoVal32};
  Result<auth::User> user = anonymous;
  Proof proof = proof_in_headers(c.web, request);
  std::optional<SignInOwner> session;
  const Result<void> encrypted = check_encrypted(c, request);
  if (!encrypted && (proof == Proof::token || proof == Proof::proxy)) co_return fail(encrypted.error());
  if (proof == Proof::none && encrypted) {
    session = co_await session_owner(c, request);
    if (session) proof = Proof::session;
  }
  if (const auto same_site = check_same_site(request); proof >= Proof::session && !same_site)
    co_return fail(same_site.error());
  if (proof != Proof::none) {
    auto work = io::on_worker(c.loop, [&, groups = ctld::mcs_rule(*c.config).groups]() -> Result<auth::User> {
      FLURM_TRY(const uid_t uid, session  ? Result<uid_t>(session->uid)
                                 : signer ? Result<uid_t>(*signer)
                                          : sender_of(c, request, proof));
      const Result<auth::User> found = session ? session->look_up(c.users) : c.users.current_by_uid(uid);
      // The session of a deleted user has ended. An error would keep its browser from signing in again.
      if (session && !found) return auth::User(anonymous);
      std::ignore = c.users.memberships(uid, groups);  // Controller::actor() reads what is remembered
      return found.value_or(auth::User{std::to_string(uid), uid, kNoVal32});
    });
    user = co_await work;
  }
  if (!user) co_return fail(user.error());
  if (user->uid == anonymous.uid) proof = Proof::none;
  if (proof == Proof::session) note_session_use(c, request);
  Viewer viewer{user->uid, user->gid, user->name, actor_of(c, request, *user), proof};
  co_return viewer;
}

state::audit::Origin audit_origin(const Viewer& viewer, const http::Request& request) {
  constexpr std::size_t kAddressBytesMax = 64, kPathBytesMax = 256;
  std::string address = request.peer;
  // Only a trusted proxy is believed, and only for the address that it added itself.
  if (std::string_view client = header_of(request, "x-forwarded-for"); viewer.proof == Proof::proxy && !client.empty())
    address = fmt::format("{} through {}", client.substr(client.find_last_of(", ") + 1, kAddressBytesMax), address);
  const char* via = viewer.proof == Proof::signature ? "flurm" : viewer.proof == Proof::token ? "api" : "web";
  return {viewer.uid,          viewer.name, std::move(address), via, request.path.substr(0, kPathBytesMax),
          viewer.is_operator()};
}

bool is_from_local_daemon_user(const ctld::Controller& c, const http::Request& request) {
  return request.local && c.is_slurm_user(request.local->uid) && !request.headers.contains("forwarded") &&
         !request.headers.contains("x-forwarded-for") && names_this_socket(c, request);
}

Result<std::shared_ptr<void>> Places::take(const Viewer& viewer) {
  if (all_ >= all_max_)
    return fail(Errc::eagain, "too many concurrent requests of this type ({}); retry, or use another controller", all_);
  const auto own = by_viewer_.try_emplace(viewer.name).first;
  if (own->second >= (viewer.is_operator() ? all_max_ / 2 : each_max_))
    return fail(Errc::eagain, "{} has reached the limit of {} concurrent requests of this type", viewer.name,
                own->second);
  ++all_;
  ++own->second;
  return std::shared_ptr<void>(this, [own](Places* self) {
    --self->all_;
    if (--own->second == 0) self->by_viewer_.erase(own);
  });
}

}  // namespace flurm::api
