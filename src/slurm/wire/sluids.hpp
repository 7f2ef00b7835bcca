// wire/sluids.hpp — requests that name a job by its SLUID, as they would be with its number.
#pragma once
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "base/types.hpp"
#include "wire/registry.hpp"

namespace flurm::wire {

/// A job as its number names it, and as people write it: "12", "12_3".
struct NamedJob {
  JobId number;
  std::string text;
};
using JobOfSluid = std::function<std::optional<NamedJob>(std::uint64_t sluid)>;

/// Where `message`, which is one of `info`, has a SLUID and no number, it gets the number; for a job that is not known
/// one that no job has. Texts with which clients name jobs are changed if the job is known.
void replace_sluids(const MessageInfo& info, void* message, std::uint16_t version, const JobOfSluid& job_of);

/// Visits the jobs that a request is about, each by its number or, with number 0, by its SLUID.
using JobVisitor = std::function<void(JobId number, std::uint64_t sluid)>;
void for_named_jobs(const MessageInfo& info, void* message, std::uint16_t version, const JobVisitor& visit);

}  // namespace flurm::wire
