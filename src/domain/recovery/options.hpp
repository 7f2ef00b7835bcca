// recovery/options.hpp — combines a job's retry options with the site's defaults and maxima.
#pragma once
#include <string>
#include <string_view>

#include "conf/retry_options.hpp"
#include "model/job.hpp"

namespace flurm::recovery {

/// Where a job may run; both are comma lists.
struct Scope {
  std::string_view partitions, qos;
};

/// Whether a rule for these comma lists covers the job. An empty list stands for all.
bool covers(const std::string& partitions, const std::string& qos, Scope scope);

/// Bits of model::retry_on, as --retry-on lists them.
std::string cause_names(std::uint8_t bits);

/// Those of its script and its environment, which wins. Errors: einval.
Result<conf::RetryOptions> options_of(const model::JobPayload& payload);

/// Stores the options in `request`. `may_requeue`: without it, the site's defaults give the job no retries.
/// Returns a warning for the user, or an empty string. Errors: einval, with a message for the user.
Result<std::string> apply_options(const conf::RetryOptions& own, const conf::RetryRules& rules, Scope scope,
                                  bool may_requeue, model::JobRequest& request);

/// Replaces those options of the request that are set in `options`.
void change_options(const conf::RetryOptions& options, model::JobRequest& request);
/// Whether a job that has been submitted may get these. Returns a warning, or an empty string. Errors: einval.
Result<std::string> check_change(const conf::RetryOptions& options, const conf::RetryRules& rules, Scope scope,
                                 model::JobRequest request);

/// Lowers the request to the maxima that are enforced. The job may have moved since its submission.
void limit_to_maxima(const conf::RetryRules& rules, Scope scope, model::JobRequest& request);

}  // namespace flurm::recovery
