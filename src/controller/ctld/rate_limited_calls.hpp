// ctld/rate_limited_calls.hpp — answers a user's request within SlurmctldParameters=rl_enable.
#pragma once
#include "ctld/rate_limiter.hpp"
#include "handlers/context/controller.hpp"
#include "migrate/router.hpp"

namespace flurm::ctld {

/// Clients before 23.02 do not know the code for backing off. They are delayed instead, and their completions are never
/// rejected, because they would not send them again.
io::Task<Answer> answer_within_rate_limit(RateLimiter& limiter, Controller& controller, migrate::Router& router,
                                          Call call);

}  // namespace flurm::ctld
