// auth/request_credential.hpp — who makes an HTTP request: a credential that is good for that request alone, and once.
//
// It travels as `Authorization: Munge <credential>`, or `Slurm <token>`. Its payload is the SHA-256 of method, path and
// body, so that it proves nothing about another request. munged refuses to decode it a second time on its machine; a
// token's payload has random bytes behind, which this process remembers until it expires.
#pragma once
#include <string>
#include <string_view>

#include "auth/authenticator.hpp"

namespace flurm::auth {

/// What the credential is about. Views into the caller's strings.
struct RequestText {
  std::string_view method, path, body;
};

/// The value of the Authorization header. Blocks, as the authenticator does. Errors: as Authenticator::encode().
Result<std::string> sign_request(const Authenticator& authenticator, const RequestText& request);

/// The user who signed the request. Blocks, as the authenticator does. Errors: protocol_authentication (missing, not
/// genuine, of another request, expired, used before), auth_cred_invalid (no daemon answers).
Result<uid_t> request_signer(const Authenticator& authenticator, std::string_view authorization,
                             const RequestText& request);

}  // namespace flurm::auth
