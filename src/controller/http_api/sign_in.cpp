// http_api/sign_in.cpp — see sign_in.hpp.
#include "http_api/sign_in.hpp"

#include <set>

#include "base/numbers.hpp"
#include "handlers/audit/request_audit.hpp"
#include "http_api/arguments.hpp"
#include "http_api/secret.hpp"
#include "io/await.hpp"
#include "io/worker.hpp"
#include "replica/leader_proxy.hpp"
#include "state/rules.hpp"
#include "transport/proof.hpp"

namespace flurm::api {
namespace {

using SignInAction = state::ChangeSignIns::Action;
constexpr std::uint32_t kLinkLifetimeS = 300;
constexpr std::string_view kInvalidLink = "this link has expired or was already used; run 'flurm web' for a new one";

std::string digest_of_name(const std::string& name) { return hexadecimal(cluster::digest(name).substr(0, 16)); }

std::string digest_of_account(const auth::User& user, auth::Standing standing) {
  return digest_of_name(fmt::format("{}:{}", standing.is_locked, user.shell));
}

io::Task<Result<void>> commit_sign_ins(ctld::Controller& c, state::audit::Origin origin, state::ChangeSignIns command) {
  const ctld::Audit audit = ctld::begin_audit(std::move(origin));
  FLURM_AWAIT(const state::Reply reply, c.replica.propose(ctld::attributed(audit, std::move(command))));
  if (reply.code == Errc::success) co_return Result<void>();
  co_return fail(reply.code, "{}", reply.code == Errc::access_denied ? kInvalidLink : reply.text);
}

Result<std::uint64_t> link_lifetime(const std::string& body) {
  FLURM_TRY(const Arguments arguments, Arguments::parse(body));
  return arguments.has("valid_seconds") ? arguments.number("valid_seconds", kLinkLifetimeS) : kLinkLifetimeS;
}

http::Response lookup_failure(const Error& error, std::string_view if_unknown) {
  return auth::is_outage(error) ? refusal(503, error.text) : refusal(403, if_unknown);
}

/// The UIDs that a name or a number stands for, now or in a sign-in. Blocks. Errors: user_id_missing, or an outage.
Result<std::set<std::uint32_t>> uids_named(auth::Users& users, const State& state, const std::string& name) {
  std::set<std::uint32_t> uids;
  state.sign_ins.for_each([&](std::uint64_t, const auto& each) {
    if (each->user_name == name) uids.insert(each->user_id);
    return true;
  });
  const Result<auth::User> user = users.by_name(name);
  if (const auto uid = user ? std::optional(user->uid) : as_number<std::uint32_t>(name)) uids.insert(*uid);
  if (uids.empty()) return fail(user.error());
  return uids;
}

}  // namespace

Result<auth::User> SignInOwner::look_up(auth::Users& users) const {
  FLURM_TRY(auth::User user, users.current_by_uid(uid));
  if (digest_of_name(user.name) != name_digest) return fail(Errc::user_id_missing, "uid {} has another name", uid);
  const auth::Standing standing = users.current_standing(user.name);
  if (standing.has_expired || (!account_digest.empty() && digest_of_account(user, standing) != account_digest))
    return fail(Errc::user_id_missing, "the account of uid {} has changed or expired", uid);
  return user;
}

io::Task<std::optional<SignInOwner>> session_owner(ctld::Controller& c, const http::Request& request) {
  const Secret session = cookie_of(c, request);
  if (session.text.empty()) co_return std::nullopt;
  auto catching_up = c.leader_proxy().admit(ctld::LeaderProxy::Access::read);  // it may have begun or ended elsewhere
  (void)co_await catching_up;
  if (!session.is_among(*c.replica.snapshot(), &state::UserSignIns::sessions)) co_return std::nullopt;
  co_return session.owner();
}

void note_session_use(ctld::Controller& c, const http::Request& request) {
  constexpr std::int64_t kWritesPerIdleTime = 16;
  const Secret session = cookie_of(c, request);
  const auto state = c.replica.snapshot();
  const state::UserSignIns* own = state->sign_ins.find(session.uid());
  if (!own || !state->follows(state::Rule::ends_idle_sessions)) return;
  const std::int64_t idle_s = c.web.idle_s;
  const auto stored = std::ranges::find(own->sessions, session.digest(), &state::SignIn::digest);
  if (stored == own->sessions.end() || std::abs(io::now() + idle_s - stored->idle_at) <= idle_s / kWritesPerIdleTime)
    return;
  const auto renew = [](ctld::Controller* controller, state::ChangeSignIns command) -> io::Task<> {
    std::ignore = co_await controller->replica.propose(std::move(command));  // the next request tries again
  };
  io::spawn(renew(&c, {.action = SignInAction::use_session,
                       .user_id = session.uid(),
                       .session = session.digest(),
                       .idle_s = c.web.idle_s}));
}

io::Task<http::Response> create_link(ctld::Controller& c, const Asked& asked) {
  // Otherwise a stolen token or cookie could be renewed forever.
  if (asked.viewer.proof != Proof::signature) co_return refusal(403, "only 'flurm web' can create a link");
  if (const auto encrypted = check_encrypted(c, asked.request); !encrypted) co_return refusal(encrypted.error());
  const auto lifetime_s = link_lifetime(asked.request.body);
  if (!lifetime_s) co_return refusal(lifetime_s.error());
  auth::Standing standing;
  auto lookup = io::on_worker(c.loop, [&] {
    Result<auth::User> found = c.users.current_by_uid(asked.viewer.uid);
    if (found) standing = c.users.current_standing(found->name);
    return found;
  });
  const Result<auth::User> user = co_await lookup;
  if (!user)
    co_return lookup_failure(user.error(),
                             fmt::format("cannot sign in: uid {} has no name on the controller", asked.viewer.uid));
  if (standing.has_expired)
    co_return refusal(403, fmt::format("cannot sign in: the account {} has expired", user->name));
  const Secret link = Secret::make({user->uid, digest_of_name(user->name), digest_of_account(*user, standing)});
  auto adding = commit_sign_ins(
      c, audit_origin(asked.viewer, asked.request),
      {SignInAction::add_link, link.uid(), link.digest(), "", static_cast<std::uint32_t>(*lifetime_s), user->name});
  if (const Result<void> added = co_await adding; !added) co_return refusal(added.error());
  co_return asked.answer(Json::object()
                             .set("link", link.text)
                             .set("user", user->name)
                             .set("controller", asked.process.name)
                             .set("url", c.web.url));
}

io::Task<http::Response> sign_in(ctld::Controller& c, const Asked& asked) {
  if (const auto encrypted = check_encrypted(c, asked.request); !encrypted) co_return refusal(encrypted.error());
  const auto arguments = Arguments::parse(asked.request.body);
  if (!arguments) co_return refusal(arguments.error());
  const Secret link{arguments->text("link")};
  // Checked here too, so that a stranger cannot write to the log.
  if (!link.is_among(*c.replica.snapshot(), &state::UserSignIns::links)) co_return refusal(403, kInvalidLink);
  auto lookup = io::on_worker(c.loop, [&] { return link.owner().look_up(c.users); });
  const Result<auth::User> user = co_await lookup;
  if (!user) co_return lookup_failure(user.error(), kInvalidLink);
  if (arguments->flag("keep_other_user") && asked.viewer.is_known() && asked.viewer.uid != user->uid)
    co_return refusal(412,
                      fmt::format("you are signed in as {}, but this link is for {}", asked.viewer.name, user->name));
  const Secret session = Secret::make(link.owner());
  const state::audit::Origin origin{user->uid,          user->name,
                                    asked.request.peer, "web",
                                    asked.request.path, c.actor(user->uid).role() >= policy::Role::operator_};
  auto using_link = commit_sign_ins(
      c, origin,
      {SignInAction::use_link, link.uid(), link.digest(), session.digest(), c.web.session_s, user->name, c.web.idle_s});
  if (const Result<void> used = co_await using_link; !used) co_return refusal(used.error());
  log(Level::info, "api.signed_in", {{"uid", link.uid()}, {"peer", asked.request.peer}});
  co_return with_cookie(c, asked.request, session);
}

io::Task<http::Response> sign_out(ctld::Controller& c, const Asked& asked) {
  const SignInAction action = asked.request.path.ends_with("/all") ? SignInAction::end_all : SignInAction::end_session;
  auto ending = commit_sign_ins(c, audit_origin(asked.viewer, asked.request),
                                {action, asked.viewer.uid, "", cookie_of(c, asked.request).digest()});
  const Result<void> ended = co_await ending;
  co_return ended ? with_cookie(c, asked.request, {}) : refusal(ended.error());
}

io::Task<http::Response> sign_out_user(ctld::Controller& c, const Asked& asked) {
  constexpr std::size_t kUserBytesMax = 256;
  if (asked.viewer.proof != Proof::signature)
    co_return refusal(403, "only root and SlurmUser can sign another user out, with 'flurm web --sign-out --user'");
  const auto arguments = Arguments::parse(asked.request.body);
  if (!arguments) co_return refusal(arguments.error());
  const std::string name = arguments->text("user");
  if (name.empty() || name.size() > kUserBytesMax || name.contains('\0'))
    co_return refusal(400, fmt::format("'user' must be a name of 1 to {} bytes, or a UID", kUserBytesMax));
  auto lookup = io::on_worker(c.loop, [&] { return uids_named(c.users, *asked.state, name); });
  const auto uids = co_await lookup;
  if (!uids && auth::is_outage(uids.error())) co_return refusal(503, uids.error().text);
  if (!uids) co_return refusal(404, fmt::format("no user and no session has the name '{}'; try the UID", name));
  for (const std::uint32_t uid : *uids) {
    auto ending = commit_sign_ins(c, audit_origin(asked.viewer, asked.request), {SignInAction::end_all, uid});
    if (const Result<void> ended = co_await ending; !ended) co_return refusal(ended.error());
    log(Level::info, "api.signed_out", {{"uid", uid}, {"by_uid", asked.viewer.uid}});
  }
  co_return done();
}

}  // namespace flurm::api
