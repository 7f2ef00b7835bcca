// stepd/pmix_helper.cpp — see pmix_helper.hpp.
#include "stepd/pmix_helper.hpp"

#include <signal.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <cstring>

#include "codec/pack.hpp"
#include "codec/unpack.hpp"
#include "exec/pmix_directory.hpp"

namespace flurm::stepd {
namespace {

using exec::StepFrame;

constexpr const char* kPmixProgram = "flurmpmix";
constexpr std::uint64_t kPmixEndMs = 7'000;  // longer than it allows itself
constexpr std::size_t kOutgoingMax = 16u << 20;

}  // namespace

Result<PmixHelper> PmixHelper::start(const exec::StepLaunch& launch, const exec::UserProcess& process, const OomShield& shield) {
  const std::string directory = exec::pmix_directory(launch.directory, launch.key, launch.mpi_job_id);
  FLURM_TRY_VOID(exec::make_pmix_directory(directory, launch.user));
  FLURM_TRY(Helper started, start_helper(kPmixProgram, process, shield));
  PmixHelper helper(std::move(started));
  helper.outbox_ = PmixOutbox(launch.pmix->nodes);
  const exec::PmixSetup setup{.step = *launch.pmix, .node_rank = launch.node_rank, .directory = directory};
  const std::string bytes = exec::step_frame(StepFrame::pmix_setup, codec::pack(setup, exec::kStepProtocol));
  if (auto ready = helper.set_up(bytes, launch.tasks.size()); !ready) {
    helper.helper_.process.signal(SIGKILL);
    return std::unexpected(ready.error());
  }
  return helper;
}

Result<void> PmixHelper::set_up(const std::string& setup, std::size_t tasks) {
  FLURM_TRY(const auto frame, first_answer(helper_, reader_, setup, kPmixProgram));
  FLURM_TRY(exec::PmixReady ready, codec::unpack<exec::PmixReady>(frame.body, exec::kStepProtocol));
  if (!ready.error.empty()) return fail(Errc::node_fork_failed, "{}", ready.error);
  if (ready.tasks.size() != tasks)
    return fail(Errc::node_fork_failed, "PMIx: the server prepared {} tasks, expected {}", ready.tasks.size(), tasks);
  tasks_ = std::move(ready.tasks);
  return {};
}

bool PmixHelper::read_available() {
  std::array<char, 65536> buffer;
  const ssize_t n = recv(helper_.socket.get(), buffer.data(), buffer.size(), MSG_DONTWAIT);
  if (n < 0 && (errno == EINTR || errno == EAGAIN)) return true;
  if (n <= 0) {
    helper_.socket.reset();
    return false;
  }
  reader_.add({buffer.data(), static_cast<std::size_t>(n)});
  return true;
}

std::vector<exec::StepParcel> PmixHelper::handle() {
  std::vector<exec::StepParcel> fresh;
  if (!helper_.socket) return fresh;
  const bool is_reading = outgoing_.send(helper_.socket.get());
  if (!outbox_.is_full())
    read_available();
  else if (!is_reading)
    helper_.socket.reset();
  while (true) {
    auto frame = reader_.next();
    if (!frame) {  // the other nodes would wait for it for ever
      helper_.process.signal(SIGKILL);
      helper_.socket.reset();
      abort_ = exec::PmixAbort{.status = 1, .text = "PMIx: " + frame.error().text};
    }
    if (!frame || !*frame) return fresh;
    if ((*frame)->type == StepFrame::pmix_parcel) {
      auto parcel = codec::unpack<exec::StepParcel>((*frame)->body, exec::kStepProtocol);
      if (parcel && outbox_.add(*parcel)) fresh.push_back(std::move(*parcel));
    } else if ((*frame)->type == StepFrame::pmix_abort) {
      if (auto abort = codec::unpack<exec::PmixAbort>((*frame)->body, exec::kStepProtocol)) abort_ = std::move(*abort);
    }
  }
}

Errc PmixHelper::take(std::string_view packed) {
  auto parcel = codec::unpack<exec::StepParcel>(packed, exec::kStepProtocol);
  if (!parcel || !outbox_.has_node(parcel->from)) return Errc::einval;
  std::uint64_t& last = taken_[parcel->from];
  if (parcel->number <= last) return Errc::success;
  if (ending_since_ms_ || !helper_.socket) return Errc::node_job_not_running;
  if (parcel->number != last + 1 || outgoing_.size() > kOutgoingMax) return Errc::nodes_busy;
  last = parcel->number;
  outgoing_.add(exec::step_frame(StepFrame::pmix_parcel, packed));
  outgoing_.send(helper_.socket.get());
  return Errc::success;
}

void PmixHelper::end(std::uint64_t now_ms) {
  if (!ending_since_ms_) {
    ending_since_ms_ = now_ms;
    if (helper_.socket) shutdown(helper_.socket.get(), SHUT_WR);
  } else if (now_ms - *ending_since_ms_ > kPmixEndMs) {
    helper_.process.signal(SIGKILL);
  }
}

}  // namespace flurm::stepd
