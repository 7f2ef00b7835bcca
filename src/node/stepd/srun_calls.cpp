// stepd/srun_calls.cpp — see srun_calls.hpp.
#include "stepd/srun_calls.hpp"

#include <unistd.h>

#include <array>
#include <cerrno>

#include "codec/pack.hpp"
#include "codec/unpack.hpp"

namespace flurm::stepd {
namespace {

constexpr int kSrunConnectMs = 2'000;
constexpr std::size_t kSrunResponseMax = 128 << 10;

}  // namespace

pollfd SrunCalls::wait() {
  if (!peer_ && !calls_.empty())
    if (const auto begun = begin(); !begun) fail_all(begun.error());
  return {peer_.get(), static_cast<short>(unsent_.empty() ? POLLIN : POLLOUT), 0};
}

void SrunCalls::handle() {
  if (const auto advanced = advance(); !advanced) fail_all(advanced.error());
}

Result<void> SrunCalls::begin() {
  received_.clear();
  if (!calls_.front().needs_credential) return connect("");
  FLURM_TRY(peer_, start_credential_());
  return {};
}

Result<void> SrunCalls::connect(const std::string& credential) {
  FLURM_TRY(peer_, connect_to(host_, port_, kSrunConnectMs));
  const std::string message = codec::pack(calls_.front().type, 0) + credential + calls_.front().body;
  unsent_.add(codec::pack(static_cast<std::uint32_t>(message.size()), 0) + message);
  return {};
}

Result<void> SrunCalls::advance() {
  if (!unsent_.empty()) return unsent_.send(peer_.get()) ? Result<void>() : fail(Errc::closed, "cannot send to srun");
  std::array<char, 4096> buffer;
  const ssize_t n = read(peer_.get(), buffer.data(), buffer.size());
  if (n < 0 && (errno == EAGAIN || errno == EINTR)) return {};
  if (n <= 0) {
    if (!std::exchange(calls_.front().needs_credential, false)) return fail(Errc::closed, "srun rejected the request");
    // A credential begins with a small 32-bit number, and an error message does not.
    if (!received_.starts_with('\0')) return fail(Errc::auth_cred_invalid, "no credential: {}", received_);
    return connect(std::exchange(received_, {}));
  }
  received_.append(buffer.data(), static_cast<std::size_t>(n));
  if (received_.size() > kSrunResponseMax) return fail(Errc::corrupt, "response exceeds {} bytes", kSrunResponseMax);
  constexpr std::size_t kLengthBytes = 4;
  const auto length = codec::unpack<std::uint32_t>(std::string_view(received_).substr(0, kLengthBytes), 0);
  if (calls_.front().needs_credential || !length || received_.size() - kLengthBytes < *length) return {};
  peer_.reset();
  calls_.front().done(received_.substr(kLengthBytes, *length));
  calls_.pop_front();
  return {};
}

/// Otherwise each would wait for its own connection timeout.
void SrunCalls::fail_all(const Error& error) {
  peer_.reset();
  unsent_ = {};
  for (const Call& call : std::exchange(calls_, {})) call.done(fail(error));
}

}  // namespace flurm::stepd
