// noded/monitor/step_outputs.cpp — see step_outputs.hpp.
#include "noded/monitor/step_outputs.hpp"

#include <algorithm>
#include <utility>

namespace flurm::noded {

bool StepOutputs::forget_ended_file(const std::string& path) {
  if (ended_files_.erase(path) == 0) return false;
  ended_bytes_ -= path.size();
  return true;
}

void StepOutputs::note_running(const exec::StepOutput& output, std::uint64_t now_ms) {
  last_ms_ = std::max(last_ms_, output.forwarded_at_ms);
  // The step may have truncated what an earlier one wrote.
  for (const UserPath& file : output.files)
    if (forget_ended_file(std::string(file.text()))) last_ms_ = now_ms;
}

void StepOutputs::note_end(const std::optional<exec::StepOutput>& output, std::uint64_t now_ms) {
  if (!output) {
    last_ms_ = now_ms;
    return;
  }
  note_running(*output, now_ms);
  for (const UserPath& file : output->files) {
    std::string path(file.text());
    sizes_.erase(path);
    if (ended_files_.size() >= kEndedFilesMax || ended_bytes_ + path.size() > kEndedBytesMax) {
      last_ms_ = now_ms;
    } else {
      ended_bytes_ += path.size();
      ended_files_.insert(std::move(path));
    }
  }
}

bool StepOutputs::note_ended_file(const std::string& path, std::optional<std::uint64_t> size, std::uint64_t now_ms) {
  forget_ended_file(path);
  if (size == 0) return false;
  last_ms_ = now_ms;
  return true;
}

bool StepOutputs::note_sizes(Sizes sizes, std::uint64_t now_ms) {
  const bool has_changed = std::ranges::any_of(sizes, [&](const auto& file) {
    const auto known = sizes_.find(file.first);
    return file.second != (known == sizes_.end() ? 0 : known->second);
  });
  sizes_ = std::move(sizes);
  if (has_changed) last_ms_ = now_ms;
  return has_changed;
}

}  // namespace flurm::noded
