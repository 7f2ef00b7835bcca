// auth/request_credential.cpp — see request_credential.hpp.
#include "auth/request_credential.hpp"

#include <openssl/evp.h>
#include <openssl/rand.h>

#include <chrono>
#include <utility>

#include "auth/used_tokens.hpp"

namespace flurm::auth {
namespace {

constexpr std::size_t kDigestSize = 32, kOnceSize = 16;

bool has_tokens(const Authenticator& authenticator) { return authenticator.plugin() == wire::AuthSection::slurm; }

std::string_view scheme(const Authenticator& authenticator) { return has_tokens(authenticator) ? "Slurm " : "Munge "; }

/// A path holds no line feed, a method neither, so two requests never give the same text.
std::string digest(const RequestText& request) {
  const std::string text = fmt::format("{}\n{}\n{}", request.method, request.path, request.body);
  std::string out(kDigestSize, '\0');
  unsigned size = 0;
  const int done =
      EVP_Digest(text.data(), text.size(), reinterpret_cast<unsigned char*>(out.data()), &size, EVP_sha256(), nullptr);
  FLURM_CHECK(done == 1 && size == out.size(), "SHA-256 failed");
  return out;
}

std::string random_bytes() {
  std::string out(kOnceSize, '\0');
  const int done = RAND_bytes(reinterpret_cast<unsigned char*>(out.data()), static_cast<int>(out.size()));
  FLURM_CHECK(done == 1, "no random bytes");
  return out;
}

Result<void> note_use(const Decoded& token, std::string once) {
  static UsedTokens used;
  const TimeS now{std::chrono::system_clock::to_time_t(std::chrono::system_clock::now())};
  return used.note({.expires = token.expires, .uid = token.uid, .once = std::move(once)}, now);
}

}  // namespace

Result<std::string> sign_request(const Authenticator& authenticator, const RequestText& request) {
  std::string payload = digest(request);
  if (has_tokens(authenticator)) payload += random_bytes();
  FLURM_TRY(const std::string credential, authenticator.encode(payload));
  return std::string(scheme(authenticator)) + credential;
}

Result<uid_t> request_signer(const Authenticator& authenticator, std::string_view authorization,
                             const RequestText& request) {
  const std::string_view name = scheme(authenticator);
  if (!authorization.starts_with(name))
    return fail(Errc::protocol_authentication,
                "the request has no credential of the expected type (Authorization: {}...)", name);
  FLURM_TRY(const Decoded decoded, authenticator.decode(authorization.substr(name.size())));
  if (decoded.validity != Validity::good)
    return fail(Errc::protocol_authentication, "{}", validity_text(decoded.validity));
  std::string payload = decoded.payload, once;
  if (has_tokens(authenticator) && payload.size() == kDigestSize + kOnceSize) {
    once = payload.substr(kDigestSize);
    payload.resize(kDigestSize);
  }
  if (request.path.find('\n') != request.path.npos || payload != digest(request) || once.empty() == has_tokens(authenticator))
    return fail(Errc::protocol_authentication, "the credential does not match the request");
  if (!once.empty()) FLURM_TRY_VOID(note_use(decoded, std::move(once)));
  return decoded.uid;
}

}  // namespace flurm::auth
