// http_api/viewer.cpp — see viewer.hpp.
#include "http_api/viewer.hpp"

#include "auth/request_credential.hpp"
#include "base/words.hpp"
#include "io/worker.hpp"
#include "translate/mcs.hpp"

namespace flurm::api {
namespace {

std::string_view header_of(const http::Request& request, const std::string& name) {
  const auto found = request.headers.find(name);
  return found == request.headers.end() ? std::string_view() : found->second;
}

Result<uid_t> sender_of(const auth::Authenticator& authenticator, const http::Request& request) {
  constexpr std::string_view kBearer = "Bearer ";
  const std::string_view said = header_of(request, "authorization");
  if (said.empty()) return authenticator.token_user(header_of(request, "x-slurm-user-token"));
  if (same_word(said.substr(0, kBearer.size()), kBearer)) return authenticator.token_user(said.substr(kBearer.size()));
  return auth::request_signer(authenticator, said, {request.method, request.path, request.body});
}

}  // namespace

io::Task<Result<Viewer>> identify(ctld::Controller& c, const http::Request& request) {
  Result<auth::User> user = auth::User{request.is_local ? "localhost" : request.peer, kNoVal32, kNoVal32};
  if (request.headers.contains("authorization") || request.headers.contains("x-slurm-user-token")) {
    auto work =
        io::on_worker(c.loop, [&c, &request, groups = ctld::mcs_rule(*c.config).groups]() -> Result<auth::User> {
          FLURM_TRY(const uid_t uid, sender_of(c.authenticator, request));
          auth::User found = c.users.by_uid(uid).value_or(auth::User{std::to_string(uid), uid, kNoVal32});
          std::ignore = c.users.memberships(uid, groups);  // JobPrivacy reads what is remembered
          return found;
        });
    user = co_await work;
  }
  if (!user) co_return fail(user.error());
  const bool is_operator = c.is_operator(user->uid);
  Viewer viewer{user->uid,
                user->gid,
                user->name,
                is_operator,
                is_operator ? 0U : c.config->private_data,
                ctld::JobPrivacy(c, user->uid)};
  co_return viewer;
}

bool comes_from_here(const ctld::Controller& c, const http::Request& request) {
  if (!request.is_local || request.headers.contains("forwarded") || request.headers.contains("x-forwarded-for"))
    return false;
  std::string_view host = header_of(request, "host");
  if (host.starts_with('[')) return true;
  host = host.substr(0, host.find(':'));
  const auto is_named = [&](const conf::ControllerHost& each) {
    return same_word(host, each.name) || same_word(host, each.addr);
  };
  return host.find_first_not_of("0123456789.") == host.npos || same_word(host, "localhost") ||
         same_word(host, c.build_facts.host) || std::ranges::any_of(c.config->controllers, is_named);
}

Result<std::shared_ptr<void>> Places::take(const Viewer& viewer) {
  if (all_ >= all_max_)
    return fail(Errc::eagain, "too many concurrent requests of this type ({}); retry, or use another controller", all_);
  const auto own = by_viewer_.try_emplace(viewer.name).first;
  if (own->second >= each_max_ && !viewer.is_operator)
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
