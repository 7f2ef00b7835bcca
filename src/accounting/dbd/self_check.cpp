// dbd/self_check.cpp — see self_check.hpp.
#include "dbd/self_check.hpp"

#include <filesystem>

#include "io/clock.hpp"
#include "io/worker.hpp"

namespace flurm::dbd {
namespace {

/// Small writes can still succeed on a full disk, so they prove nothing.
bool is_disk_full(const store::Place& place) {
  constexpr std::uintmax_t kBytesNeeded = 1 << 20;
  std::error_code unknown;
  return place.kind == store::Place::Kind::sqlite &&
         std::filesystem::space(place.path, unknown).available < kBytesNeeded;
}

}  // namespace

SelfCheck::SelfCheck(io::Loop& loop, const auth::Authenticator& authenticator, Common& common)
    : loop_(loop), authenticator_(authenticator), common_(common) {
  constexpr std::uint64_t kIntervalMs = 1000;
  timer_.start(kIntervalMs, kIntervalMs);
}

bool SelfCheck::can_authenticate() const {
  constexpr std::uint64_t kOverdueMs = 3000;
  return munged_works_ && (munged_asked_ms_ == 0 || io::monotonic_ms() - munged_asked_ms_ < kOverdueMs);
}

void SelfCheck::tick() {
  if (can_authenticate())
    munged_.clear();
  else
    munged_.set({"munged is not responding, so clients cannot authenticate"});
  if (munged_asked_ms_ == 0) io::spawn(check_munged());
  if (is_serving_ && !is_checking_database_) io::spawn(check_database());
}

io::Task<> SelfCheck::check_munged() {
  munged_asked_ms_ = io::monotonic_ms();
  auto encoding = io::on_slow_worker(loop_, [this] { return authenticator_.encode("").has_value(); });
  munged_works_ = co_await encoding;
  munged_asked_ms_ = 0;
}

/// The refresh also finds a commit whose confirmation was lost, and those of other daemons.
io::Task<> SelfCheck::check_database() {
  is_checking_database_ = true;
  auto checking = io::on_slow_worker(loop_, [this]() -> std::string {
    if (const Result<void> fresh = common_.ledger.refresh(); !fresh)
      return fresh.error().code == Errc::outdated ? fresh.error().text : "cannot reach its database";
    if (is_disk_full(common_.store.place())) return "cannot write to its database: the disk is full";
    if (common_.store.last_write_failed() && !common_.store.try_write()) return "cannot write to its database";
    std::ignore = common_.registrations.restore(common_.ledger);  // a failed write is reported by the next check
    return "";
  });
  const std::string problem = co_await checking;
  if (problem.empty())
    database_.clear();
  else
    database_.set({problem});
  is_checking_database_ = false;
}

}  // namespace flurm::dbd
