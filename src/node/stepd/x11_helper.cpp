// stepd/x11_helper.cpp — see x11_helper.hpp.
#include "stepd/x11_helper.hpp"

#include <signal.h>

#include <climits>

#include "codec/pack.hpp"
#include "codec/unpack.hpp"

namespace flurm::stepd {
namespace {

constexpr const char* kX11Program = "flurmx11";
constexpr std::uint64_t kX11EndMs = 10'000;  // of a home directory that is slow

Result<exec::X11Ready> set_up(const Helper& helper, const exec::StepX11& x11) {
  exec::StepFrameReader reader(exec::kStepFrameMax);
  FLURM_TRY(
      const auto frame,
      first_answer(helper, reader, exec::step_frame(exec::StepFrame::x11_setup, codec::pack(x11, exec::kStepProtocol)), kX11Program));
  FLURM_TRY(exec::X11Ready ready, codec::unpack<exec::X11Ready>(frame.body, exec::kStepProtocol));
  if (!ready.error.empty()) return fail(Errc::node_fork_failed, "{}", ready.error);
  // It goes into the step's state, and through pam_slurm_adopt into a login's environment.
  if (ready.xauthority.size() >= PATH_MAX) return fail(Errc::node_fork_failed, "the path of the key file is too long");
  return ready;
}

}  // namespace

Result<X11Helper> X11Helper::start(const exec::StepLaunch& launch, const exec::UserProcess& process, const OomShield& shield) {
  FLURM_TRY(Helper helper, start_helper(kX11Program, process, shield));
  auto ready = set_up(helper, *launch.x11);
  if (ready) return X11Helper(std::move(helper), std::move(*ready));
  helper.process.signal(SIGKILL);
  return std::unexpected(ready.error());
}

void X11Helper::end(std::uint64_t now_ms) {
  helper_.socket.reset();
  if (!ending_since_ms_)
    ending_since_ms_ = now_ms;
  else if (now_ms - *ending_since_ms_ > kX11EndMs)
    helper_.process.signal(SIGKILL);
}

}  // namespace flurm::stepd
