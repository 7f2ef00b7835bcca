// http_api/secret.hpp — the secret of a sign-in link or a session, and the cookie that carries a session's.
#pragma once
#include "http_api/sign_in.hpp"

namespace flurm::api {

std::string hexadecimal(std::string_view bytes);

/// "UID.RANDOM-ACCOUNT_DIGEST.NAME_DIGEST", of a link or a session. The stored digest covers all parts, so a client
/// cannot change one, and the check needs no particular state format.
struct Secret {
  std::string text;

  static Secret make(const SignInOwner& owner);
  std::uint32_t uid() const;
  SignInOwner owner() const;
  std::string digest() const;
  bool is_among(const State& state, std::vector<state::SignIn> state::UserSignIns::* kind) const;
  /// With RANDOM combined by XOR with the first bytes of `pad`. The same pad restores it. Empty if it is malformed.
  Secret masked(std::string_view pad) const;
};

/// Empty if the request has no session cookie of this cluster.
Secret cookie_of(const ctld::Controller& controller, const http::Request& request);
/// A response that sets the cookie, or removes it if `session` is empty.
http::Response with_cookie(const ctld::Controller& controller, const http::Request& request, const Secret& session);

}  // namespace flurm::api
