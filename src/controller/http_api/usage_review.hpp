// http_api/usage_review.hpp — the part of an explanation that compares a job's use with its request. Any thread.
#pragma once
#include "http_api/attempts.hpp"
#include "http_api/node_queries.hpp"

namespace flurm::api {

/// Less is advised only after a run that came to its end and left more than half unused; then with a quarter to spare.
void review_ended_run(Report& out, const model::Job& job, std::optional<std::uint32_t> limit_minutes,
                      const EarlierRuns& earlier);
void review_live_usage(Report& out, const model::Job& job, const LiveUsage& usage);

}  // namespace flurm::api
