// path_check/checker.cpp — see checker.hpp.
#include "path_check/checker.hpp"

#include <utility>

#include "io/worker.hpp"

namespace flurm::path_check {

void Checker::start(Check check) {
  next_ = std::move(check);
  if (!std::exchange(is_running_, true)) io::spawn(run());
}

io::Task<> Checker::run() {
  while (next_) {
    auto checking = io::on_slow_worker(loop_, std::exchange(next_, {}));
    const std::vector<Finding> findings = co_await checking;
    const bool is_new = std::exchange(findings_, findings) != findings;
    if (is_new) log_findings(findings);
    on_checked(is_new);
  }
  is_running_ = false;
}

}  // namespace flurm::path_check
