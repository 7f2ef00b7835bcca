// recovery/stall.cpp — see stall.hpp.
#include "recovery/stall.hpp"

#include <algorithm>

namespace flurm::recovery {

std::vector<std::string> output_files(const model::JobRequest& request) {
  std::vector<std::string> files{request.std_out.str()};
  if (!request.std_err.empty() && request.std_err.str() != files.front()) files.push_back(request.std_err.str());
  std::erase(files, "/dev/null");
  return files;
}

bool should_progress(const model::Job& job) {
  return job.request->stall_timeout_s != 0 && job.state.running() && job.launched && !job.preempt_time &&
         !job.state.has(model::job_flag::configuring | model::job_flag::stopped);
}

std::optional<std::uint64_t> StallDetector::add(const Sample& sample) {
  if (!first_ || first_->digest != sample.digest) first_ = sample;
  if (sample.begin_ms < first_->end_ms + timeout_ms_) return std::nullopt;
  return (sample.begin_ms - first_->end_ms) / 1000;
}

void StallDetector::note_output(std::uint64_t at_ms) {
  if (first_) first_->end_ms = std::max(first_->end_ms, at_ms);
}

std::uint64_t StallDetector::next_ms(std::uint64_t now_ms) const {
  constexpr std::uint64_t kSamplesPerTimeout = 5;
  const std::uint64_t regular = now_ms + timeout_ms_ / kSamplesPerTimeout;
  return first_ ? std::min(regular, first_->end_ms + timeout_ms_) : regular;
}

}  // namespace flurm::recovery
