// handlers/submit/submission.hpp — from a client's description of a job to the command that submits it, for sbatch,
// salloc and srun.
#pragma once
#include <cstdint>
#include <string>

#include "admission/validate.hpp"
#include "handlers/context/controller.hpp"
#include "state/command.hpp"
#include "wire/msg/allocation.hpp"
#include "wire/msg/job_desc.hpp"

namespace flurm::ctld {

/// Whose request it is, by its credential.
struct Sender {
  std::uint32_t uid = 0, gid = 0;
  std::string peer;           ///< empty for the copy of a federated job, whose origin has named the host
  std::uint16_t version = 0;  ///< of the client's protocol
  bool is_trial = false;      ///< the job is not going to be submitted, so its checks must have no effects
};

/// A request that may be proposed; `words`: what the site's plugins say of it to the user, whether it is taken or not.
struct Checked {
  Result<state::SubmitJob> command;
  std::string words;
};
/// Errors: what Slurm refuses, with its codes. Components after the first have its script.
io::Task<Checked> check_submission(Controller& c, Sender from, wire::JobDesc desc, Submission kind,
                                   std::uint32_t het_offset = kNoVal32);

/// The job that the command would add to the queue, for the planner's trials. Errors: those of find_charged_to().
Result<model::Job> trial_job(const state::ClusterState& state, const state::SubmitJob& command, TimeS now);

/// In a federation, lets the job run on other clusters.
void offer_to_siblings(const Controller& c, state::SubmitJob& command, const wire::JobDesc& desc);

/// The refusals that Slurm explains to the user besides the code; the texts of the others are for our log.
bool is_explained(const Error& error);

/// The answer to a submission that is refused, in the words that Slurm has for it, if any, after those of the site.
Answer refusal(const Call& call, const Error& error, std::string words = {});

/// Between the jobs of one request: they hold the loop no longer than if each had been sent alone.
io::Task<> let_others_in(Controller& c);

/// A response with one allocation, or with all if `type` is that of a heterogeneous job.
/// `client_cluster` is the name that the client has sent, if any.
Answer allocation_answer(Controller& c, const Call& call, wire::MsgType type, wire::HetJobAllocation allocations,
                         std::string_view client_cluster);

}  // namespace flurm::ctld
