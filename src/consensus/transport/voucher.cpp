// transport/voucher.cpp — see voucher.hpp. Both ask reach() first: without munged the other calls try for many seconds.
#include "transport/voucher.hpp"

#include <utility>

#include "io/worker.hpp"

namespace flurm::cluster {

io::Task<Result<std::string>> Voucher::vouch(std::string statement) const {
  auto work = io::on_worker(*loop_, [this, statement = std::move(statement)]() -> Result<std::string> {
    FLURM_TRY_VOID(authenticator_->reach());
    return authenticator_->encode(statement);
  });
  co_return co_await work;
}

io::Task<Result<void>> Voucher::check(std::string credential, std::string statement) const {
  auto work = io::on_worker(*loop_, [this, credential = std::move(credential)]() -> Result<auth::Decoded> {
    FLURM_TRY_VOID(authenticator_->reach());
    return authenticator_->decode(credential);
  });
  const Result<auth::Decoded> decoded = co_await work;
  if (!decoded) co_return fail(Errc::eperm, "the peer's credential was rejected: {}", decoded.error().text);
  if (decoded->uid != 0 && decoded->uid != slurm_user_)
    co_return fail(Errc::eperm, "the peer runs as user {}; only root and SlurmUser ({}) are allowed", decoded->uid,
                   slurm_user_);
  // Its age does not count: the statement holds a nonce of ours, so the controllers' clocks may differ.
  if (decoded->payload != statement)
    co_return fail(Errc::eperm, "the peer's credential was not issued for this connection");
  co_return Result<void>{};
}

}  // namespace flurm::cluster
