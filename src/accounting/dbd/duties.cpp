// dbd/duties.cpp — see duties.hpp.
#include "dbd/duties.hpp"

#include "base/health.hpp"

namespace flurm::dbd {

Duties::Duties(io::Loop& loop, const auth::Authenticator& authenticator, Common& common, Updater& updater)
    : common_(common),
      updater_(updater),
      recall_(loop, authenticator, common),
      maintenance_(loop, common),
      views_(loop, common),
      self_check_(loop, authenticator, common) {
  common_.status = [this](const std::string& cluster, const wire::AccountingStatusRequest& request) {
    return status(cluster, request);
  };
}

void Duties::set_serving(bool is_serving) {
  common_.registrations.set_serving(is_serving);
  updater_.set_serving(is_serving);
  recall_.set_serving(is_serving);
  maintenance_.set_serving(is_serving);
  views_.set_serving(is_serving);
  self_check_.set_serving(is_serving);
}

void Duties::stop() {
  common_.registrations.set_serving(false);
  common_.rollup.stop();
  updater_.stop();
  recall_.set_serving(false);
  maintenance_.set_serving(false);
  views_.set_serving(false);
  self_check_.stop();
}

bool Duties::is_idle() const {
  return updater_.is_idle() && recall_.is_idle() && maintenance_.is_idle() && views_.is_idle() && self_check_.is_idle();
}

/// On a worker.
wire::AccountingStatus Duties::status(const std::string& cluster, const wire::AccountingStatusRequest& request) {
  constexpr std::int64_t kClockToleranceS = 300;  // that of MUNGE
  const Updater::Progress progress = updater_.progress(cluster, request.loaded_update);
  wire::AccountingStatus status{.last_update = progress.last_update, .updates_delayed = progress.is_delayed};
  for (health::Problem& each : health::problems()) status.problems.push_back(std::move(each.text));
  const TimeS now = common_.now();
  if (request.now < now - kClockToleranceS || request.now > now + kClockToleranceS) {
    maintenance_.distrust_clock();
    status.problems.emplace_back("its clock differs from the leader's by more than 5 minutes");
  }
  return status;
}

}  // namespace flurm::dbd
