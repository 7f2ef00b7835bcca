// http_api/resubmission.hpp — what accounting has of a purged job, for its owner to submit it again. Blocks.
#pragma once
#include <string>

#include "http_api/rerun_plan.hpp"

namespace flurm::api {

/// Empty if the site stores what a new submission needs.
std::string why_not_stored(const State& state);

class Resubmission {
 public:
  Resubmission(AccountingAccess& access, auth::Users& users, const Asked& asked, const JobName& name)
      : reader_(access, asked), names_(users), asked_(asked), name_(name) {}

  /// Call it first. Errors: invalid_job_id, access_denied, disabled, and the reader's.
  Result<RerunSelection> select(const recovery::RerunOptions& options);
  /// The script, the environment, the command line, and the options that override it. Texts are in base64, because
  /// they can be in any encoding.
  Result<Json> submission(const RerunSelection& selection, const recovery::RerunOptions& options);
  /// Errors: disabled, unless `job` is a new, held job of the viewer with exactly the selected tasks.
  Result<state::RerunJobs::Replaced> replaced_by(JobId job, const RerunSelection& selection) const;

  /// A submission has one request, which is the largest that a task needs. Errors: einval.
  static Result<recovery::Growth> growth_of(const RerunSelection& selection, const recovery::RerunOptions& options);

 private:
  Result<wire::JobRec> stored(const model::Job& job, std::uint32_t flag);

  AccountingReader reader_;
  UserNames names_;
  const Asked& asked_;
  const JobName& name_;
  JobRecords all_;  ///< also the tasks that were not named
};

}  // namespace flurm::api
