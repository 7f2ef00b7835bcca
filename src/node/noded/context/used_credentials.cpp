// noded/context/used_credentials.cpp — see used_credentials.hpp.
#include "noded/context/used_credentials.hpp"

#include <sstream>

#include "base/log.hpp"
#include "noded/context/spool_files.hpp"

namespace flurm::noded {
namespace {

constexpr std::size_t kUsedLineMax = 64, kUsedLinesBetweenRewrites = 4096;

}  // namespace

UsedCredentials::UsedCredentials(std::string spool) : spool_(std::move(spool)) {
  if (spool_.empty()) return;
  std::istringstream lines(read_spool_file(spool_ + "/" + kFile, 3 * kEntriesMax * kUsedLineMax).value_or(""));
  for (Entry entry; std::apply([&](auto&... field) { return !(lines >> ... >> field).fail(); }, entry);)
    entries_.insert(entry);
}

std::string UsedCredentials::line_of(const Entry& entry) {
  const auto& [made_at, job_id, restart_count, step_id] = entry;
  return fmt::format("{} {} {} {}\n", made_at, job_id, restart_count, step_id);
}

bool UsedCredentials::use(const exec::StepKey& step, TimeS made_at, TimeS expired_before) {
  const Entry entry{made_at.v, step.job_id, step.restart_count, step.step_id};
  if (entries_.contains(entry)) return false;
  if (entries_.size() >= rewrite_at_) rewrite(expired_before);
  entries_.insert(entry);
  if (file_ && !exec::write_all(file_.get(), line_of(entry))) file_.reset();  // the next rewrite reports it
  return true;
}

void UsedCredentials::rewrite(TimeS expired_before) {
  while (!entries_.empty() && (std::get<0>(*entries_.begin()) < expired_before.v || entries_.size() > kEntriesMax))
    entries_.erase(entries_.begin());
  rewrite_at_ = 2 * entries_.size() + kUsedLinesBetweenRewrites;
  if (spool_.empty()) return;
  std::string text;
  for (const Entry& entry : entries_) text += line_of(entry);
  auto opened = restart_spool_file(spool_ + "/" + kFile, text);
  if (!opened) log(Level::error, "noded.used_credentials", {{"error", opened.error().text}});
  file_ = opened ? std::move(*opened) : exec::Fd();
}

}  // namespace flurm::noded
