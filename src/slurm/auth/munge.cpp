// auth/munge.cpp — the only file that includes libmunge's header.
#include "auth/munge.hpp"

#include <munge.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <cstring>
#include <map>
#include <memory>
#include <thread>
#include <utility>

#include "codec/pack.hpp"

namespace flurm::auth {
namespace {

struct FreeContext {
  void operator()(munge_ctx* context) const { munge_ctx_destroy(context); }
};
using Context = std::unique_ptr<munge_ctx, FreeContext>;
struct FreeMemory {
  void operator()(void* memory) const { std::free(memory); }
};

/// A decode changes its context's options to those of the credential, so each thread keeps one for each direction.
struct ThreadContexts {
  Context encode, decode;
};

ThreadContexts& contexts_for(const std::string& socket) {
  thread_local std::map<std::string, ThreadContexts> contexts;
  ThreadContexts& found = contexts[socket];
  if (!found.encode) {
    found.encode.reset(munge_ctx_create());
    found.decode.reset(munge_ctx_create());
    FLURM_CHECK(found.encode && found.decode, "out of memory");
    if (!socket.empty()) {
      munge_ctx_set(found.encode.get(), MUNGE_OPT_SOCKET, socket.c_str());
      munge_ctx_set(found.decode.get(), MUNGE_OPT_SOCKET, socket.c_str());
    }
  }
  return found;
}

/// munged refuses connections for a moment when many come at once; libmunge's own patience is short.
constexpr int kAttempts = 5;
constexpr auto kPause = std::chrono::milliseconds(20);

std::string text_of(munge_ctx* context, munge_err_t error) {
  const char* detail = munge_ctx_strerror(context);
  return detail ? detail : munge_strerror(error);
}

/// Repeats only what has not reached munged. It remembers a credential that it decoded even when its answer came too late,
/// and would call it replayed; libmunge repeats such requests itself, marked as repeated. It has one code for both cases.
template <class Attempt>
munge_err_t persist(munge_ctx* context, Attempt attempt) {
  munge_err_t error = EMUNGE_SUCCESS;
  for (int i = 0; i < kAttempts; ++i) {
    if (i) std::this_thread::sleep_for(kPause * i);
    error = attempt();
    if (error != EMUNGE_SOCKET) break;
    const std::string said = text_of(context, error);
    if (!said.starts_with("Failed to connect") && !said.starts_with("Failed to access")) break;
    // munged has crashed, and libmunge has tried for seconds. More attempts would outlast the peer's MessageTimeout.
    if (said.ends_with(std::strerror(ECONNREFUSED))) break;
  }
  return error;
}

}  // namespace

std::string_view validity_text(Validity validity) {
  switch (validity) {
    case Validity::good:
      return "good";
    case Validity::expired:
      return "expired credential";
    case Validity::rewound:
      return "credential from the future";
    case Validity::replayed:
      return "replayed credential";
  }
  return "?";
}

Result<void> Munge::reach() const {
  const char* path = nullptr;
  munge_ctx_get(contexts_for(socket_).encode.get(), MUNGE_OPT_SOCKET, &path);
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  const std::string_view name = path ? path : "";
  if (name.size() >= sizeof address.sun_path)
    return fail(Errc::auth_cred_invalid, "munged: {}: socket path too long", name);
  name.copy(address.sun_path, name.size());
  const int fd = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const int error = fd >= 0 && connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 ? 0 : errno;
  if (fd >= 0) close(fd);
  if (error != 0) return fail(Errc::auth_cred_invalid, "{}: {}", name, std::strerror(error));
  if (const auto made = encode(""); !made) return fail(made.error());
  return {};
}

Result<std::string> Munge::encode(std::string_view payload, std::optional<uid_t> restrict_uid) const {
  munge_ctx* context = contexts_for(socket_).encode.get();
  munge_ctx_set(context, MUNGE_OPT_TTL, ttl_s_);
  munge_ctx_set(context, MUNGE_OPT_UID_RESTRICTION, restrict_uid.value_or(static_cast<uid_t>(MUNGE_UID_ANY)));
  char* text = nullptr;
  munge_err_t error =
      persist(context, [&] { return munge_encode(&text, context, payload.data(), static_cast<int>(payload.size())); });
  std::unique_ptr<char, FreeMemory> owned(text);
  if (error != EMUNGE_SUCCESS) return fail(Errc::auth_cred_invalid, "munge: {}", text_of(context, error));
  return std::string(text);
}

Result<Decoded> Munge::decode(std::string_view credential) const {
  munge_ctx* context = contexts_for(socket_).decode.get();
  std::string text(credential);
  void* payload = nullptr;
  int size = 0;
  Decoded decoded;
  munge_err_t error = persist(context, [&] {
    std::free(std::exchange(payload, nullptr));
    return munge_decode(text.c_str(), context, &payload, &size, &decoded.uid, &decoded.gid);
  });
  std::unique_ptr<void, FreeMemory> owned(payload);
  std::string detail = error == EMUNGE_SUCCESS ? "" : text_of(context, error);
  time_t encoded = 0;
  munge_ctx_get(context, MUNGE_OPT_ENCODE_TIME, &encoded);
  switch (error) {
    case EMUNGE_SUCCESS:
      break;
    case EMUNGE_CRED_EXPIRED:
      decoded.validity = Validity::expired;
      break;
    case EMUNGE_CRED_REWOUND:
      decoded.validity = Validity::rewound;
      break;
    case EMUNGE_CRED_REPLAYED:
      decoded.validity = Validity::replayed;
      break;
    case EMUNGE_SOCKET:
    case EMUNGE_TIMEOUT:
    case EMUNGE_SNAFU:
    case EMUNGE_NO_MEMORY:
      return fail(Errc::auth_cred_invalid, "munge: {}", detail);
    default:
      return fail(Errc::protocol_authentication, "munge: {}", detail);
  }
  decoded.encode_time = {encoded};
  if (payload) decoded.payload.assign(static_cast<const char*>(payload), static_cast<std::size_t>(size));
  return decoded;
}

Result<std::string> Munge::sign(const wire::Cred& cred) const { return encode(cred.signed_bytes); }
Result<std::string> Munge::sign(const wire::SbcastCred& cred) const { return encode(cred.signed_bytes); }
Result<std::string> Munge::sign(const wire::NodeAddrs& addresses, std::uint16_t version) const {
  return encode(codec::pack(addresses, version));
}

Result<void> Munge::verify(std::string_view signature, std::string_view signed_bytes, uid_t signer) const {
  Result<Decoded> decoded = decode(signature);
  if (!decoded) {
    if (decoded.error().code == Errc::auth_cred_invalid) return fail(decoded.error());
    return fail(Errc::node_invalid_job_credential, "{}", decoded.error().text);
  }
  if (decoded->validity != Validity::good && decoded->validity != Validity::replayed) {
    return fail(Errc::node_invalid_job_credential, "{}", validity_text(decoded->validity));
  }
  if (decoded->uid != signer && decoded->uid != 0) {
    return fail(Errc::node_invalid_job_credential, "signed by uid {}, not by SlurmUser", decoded->uid);
  }
  if (decoded->payload != signed_bytes) {
    return fail(Errc::node_invalid_job_credential, "the signature does not match the credential");
  }
  return {};
}

}  // namespace flurm::auth
