// http_api/trial_submission.cpp — see trial_submission.hpp.
#include "http_api/trial_submission.hpp"

#include "base/hostlist.hpp"
#include "base/slurm_releases.hpp"
#include "handlers/submit/submission.hpp"
#include "io/clock.hpp"
#include "model/client_rules.hpp"
#include "state/apply.hpp"

namespace flurm::api {
namespace {

/// The sbatch of releases in which a job gets all nodes of --nodelist drops those for which it has no task.
void drop_nodes_without_task(wire::JobDesc& desc, std::uint16_t version) {
  if (!desc.req_nodes || model::rules_of_client(version).has(model::ClientRule::node_list_is_a_choice)) return;
  std::vector<std::string> names = HostSet::of(*desc.req_nodes).names();
  if (names.size() <= desc.num_tasks) return;
  names.resize(desc.num_tasks);
  desc.req_nodes = HostSet(std::move(names)).str();
}

}  // namespace

Result<std::vector<std::uint16_t>> sbatch_versions(const Asked& asked) {
  if (const std::string release = asked.parameter("release"); !release.empty()) {
    const auto* found = std::ranges::find(wire::kVersions, release, wire::release_name);
    if (found != wire::kVersions.end()) return std::vector{*found};
    return fail(Errc::einval, "invalid release; allowed: a release of Slurm from {} to {}",
                wire::release_name(wire::kOldestVersion), wire::release_name(wire::kNewestVersion));
  }
  std::uint16_t own = 0, any = 0;
  asked.state->jobs.for_each([&](std::uint64_t, const auto& job) {
    const model::JobRequest& request = *job->request;
    if (!wire::supported(request.client_version)) return true;
    any = request.client_version;
    if (request.user_id == asked.viewer.uid) own = any;
    return true;
  });
  return any == 0 ? std::vector{wire::kNewestVersion, wire::kOldestVersion} : std::vector{own != 0 ? own : any};
}

io::Task<Result<model::Job>> trial_submission(ctld::Controller& c, const Asked& asked, std::uint16_t version,
                                              wire::JobDesc desc) {
  desc.environment = {"HOME=/"};
  desc.work_dir = "/";
  drop_nodes_without_task(desc, version);
  if (!desc.name) desc.name = "sbatch";
  const ctld::Sender sender{asked.viewer.uid, asked.viewer.gid, asked.request.peer, version, true};
  auto checking = ctld::check_submission(c, sender, std::move(desc), ctld::Submission::batch);
  ctld::Checked checked = co_await checking;
  if (!checked.command) {
    const Error& error = checked.command.error();
    if (!checked.words.empty()) co_return fail(error.code, "{}", checked.words);
    const std::string detail = ctld::is_explained(error) ? error.text : "";
    co_return fail(error.code, "{}{}", errc_text(error.code), detail.empty() ? "" : " (" + detail + ")");
  }
  State copy = *asked.state;
  const state::Reply reply = state::apply(copy, {io::now(), std::move(*checked.command)});
  if (reply.code != Errc::success) co_return fail(reply.code, "{}", errc_text(reply.code));
  const model::Job* queued = copy.pending.find(reply.job.v);
  if (!queued) co_return fail(Errc::dependency, "the job would be cancelled at once");
  model::Job job = *queued;
  job.array.reset();
  job.fed.reset();
  co_return job;
}

}  // namespace flurm::api
