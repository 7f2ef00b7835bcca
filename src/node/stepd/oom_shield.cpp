// stepd/oom_shield.cpp — see oom_shield.hpp.
#include "stepd/oom_shield.hpp"

#include <fcntl.h>
#include <unistd.h>

namespace flurm::stepd {

void OomShield::raise() {
  if (geteuid() == 0) score_ = exec::Fd(open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC));
  write(kSpared);
}

void OomShield::write(std::string_view score) const {
  if (score_) (void)exec::write_all(score_.get(), score);
}

}  // namespace flurm::stepd
