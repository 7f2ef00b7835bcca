// handlers/submit/het_job.cpp — heterogeneous jobs are submitted, by sbatch, or by salloc and srun, which wait for them.
// Source: slurm 22.05 src/slurmctld/proc_req.c _slurm_rpc_submit_batch_het_job(), _slurm_rpc_allocate_het_job().
#include "base/hostlist.hpp"
#include "io/await.hpp"
#include "model/bounds.hpp"
#include "conf/plugin_files.hpp"
#include "handlers/context/handlers.hpp"
#include "handlers/submit/submission.hpp"
#include "translate/allocation.hpp"

namespace flurm::ctld {
namespace {

constexpr std::size_t kComponentsMax = 128;  // slurm 22.05 slurm/slurm.h MAX_HET_JOB_COMPS

/// The nodes that each component names, without long repetitions. Errors: pathname_too_long.
Result<std::vector<std::string>> named_nodes(const std::vector<wire::JobDesc>& components) {
  std::vector<std::string> lists;
  std::size_t names = 0, bytes = 0;
  for (const wire::JobDesc& desc : components) {
    std::string& list = lists.emplace_back(desc.req_nodes.value_or(""));
    FLURM_TRY_VOID(model::check_length("--nodelist", list, model::kTextBytesMax));
    names += count_hosts(list).value_or(0);
    if (names > kMaxHosts) return fail(Errc::pathname_too_long, "the components name more than {} nodes", kMaxHosts);
    const auto once = HostSet::parse(list);
    if (once && once->size() != count_hosts(list)) list = once->str();
    bytes += list.size();
  }
  const std::size_t most = model::share_of_text(components.size());
  if (bytes > most)
    return fail(Errc::pathname_too_long, "the components' node lists have {} bytes; the limit is {}", bytes, most);
  return lists;
}

/// Nodes that one component names are left to it: otherwise two could wait for each other.
void leave_named_nodes(std::vector<wire::JobDesc>& components, const std::vector<std::string>& named) {
  for (std::size_t i = 0; i < components.size(); ++i) {
    if (named[i].empty()) continue;
    for (std::size_t j = 0; j < components.size(); ++j) {
      if (i == j) continue;
      std::string& excluded = components[j].exc_nodes ? *components[j].exc_nodes : components[j].exc_nodes.emplace();
      excluded += (excluded.empty() ? "" : ",") + named[i];
    }
  }
}

/// "1: words" for what Slurm tells of the component at fault.
Error of_component(Error error, std::size_t offset) {
  if (!error.text.empty()) error.text = fmt::format("{}: {}", offset, error.text);
  return error;
}

/// What plugins say of a component, under its number.
void add_words(std::string& words, std::size_t offset, std::string_view said) {
  for (std::size_t end; !said.empty(); said.remove_prefix(std::min(said.size(), end + 1))) {
    end = std::min(said.find('\n'), said.size());
    words += fmt::format("{}{}: {}", words.empty() ? "" : "\n", offset, said.substr(0, end));
  }
}

/// `words`: what plugins say to the user. Errors: as check_submission() for the first component at fault;
/// invalid_array, eagain…
io::Task<Result<state::SubmitHetJob>> checked(Controller& c, const Call& call, std::vector<wire::JobDesc> components,
                                              Submission kind, std::string& words) {
  if (components.empty() || components.size() > kComponentsMax)
    co_return fail(Errc::error, "a heterogeneous job needs 1 to {} components", kComponentsMax);
  const auto named = named_nodes(components);
  if (!named) co_return std::unexpected(named.error());
  leave_named_nodes(components, *named);
  const bool lends_environment =
      model::bytes_for_exec(components[0].environment) <= model::share_of_text(components.size());
  // Only the directives of burst buffers concern a later component.
  std::optional<std::string> lent_script = components[0].script;
  if (lent_script && !conf::has_burst_buffers(*c.config)) lent_script->clear();
  state::SubmitHetJob command;
  for (std::size_t i = 0; i < components.size(); ++i) {
    wire::JobDesc desc = components[i];  // what it borrows is gone when it has been checked
    if (desc.array_inx && !desc.array_inx->empty()) co_return fail(Errc::invalid_array);
    if (desc.immediate && kind == Submission::interactive) co_return fail(Errc::can_not_start_immediately);
    if (i != 0) {  // one mail is enough, and one script
      desc.mail_type = 0;
      desc.mail_user.reset();
      desc.script = lent_script;
      if (desc.environment.empty() && lends_environment) desc.environment = components[0].environment;
    }
    auto checking = check_submission(c, {call.uid, call.gid, call.peer, call.version}, std::move(desc), kind,
                                     static_cast<std::uint32_t>(i));
    auto [component, said] = co_await checking;
    add_words(words, i, said);
    if (!component) co_return std::unexpected(of_component(component.error(), i));
    if (i != 0) component->payload.script.clear();
    command.components.push_back(std::move(*component));
    co_await let_others_in(c);
  }
  co_return command;
}

io::Task<Result<JobId>> submitted(Controller& c, state::SubmitHetJob command) {
  const std::uint32_t uid = command.components.front().request.user_id;
  const std::size_t count = command.components.size();
  FLURM_AWAIT(const state::Reply reply, c.replica.propose(std::move(command)));
  if (reply.code != Errc::success) co_return fail(reply.code, "{}", reply.text);
  ++c.statistics.jobs_submitted;
  log(Level::info, "job.het_submitted", {{"job_id", reply.job.v}, {"components", count}, {"uid", uid}});
  co_return reply.job;
}

}  // namespace

io::Task<Answer> submit_het_job(Controller& c, Call call) {
  const auto* received = call.as<wire::JobDescList>();
  if (!received) co_return rc_answer(call, Errc::communications_receive);
  std::string words;
  auto command = co_await checked(c, call, received->jobs, Submission::batch, words);
  if (!command) co_return refusal(call, command.error(), std::move(words));
  const Result<JobId> id = co_await submitted(c, std::move(*command));
  if (!id) co_return refusal(call, id.error());
  c.leader.schedule_soon();
  wire::SubmitResponse response;
  response.step_id.job_id = *id;
  response.step_id.step_id = kBatchStep;
  response.job_submit_user_msg = std::move(words);
  co_return answer(call, wire::MsgType::RESPONSE_SUBMIT_BATCH_JOB, response);
}

io::Task<Answer> allocate_het_job(Controller& c, Call call) {
  const auto* received = call.as<wire::JobDescList>();
  if (!received) co_return rc_answer(call, Errc::communications_receive);
  std::string words;
  auto command = co_await checked(c, call, received->jobs, Submission::interactive, words);
  if (!command) co_return refusal(call, command.error(), std::move(words));
  for (state::SubmitJob& component : command->components) {
    if (component.request.resp_host.empty()) component.request.resp_host = host_of(call.peer);
  }
  const Result<JobId> id = co_await submitted(c, std::move(*command));
  if (!id) co_return refusal(call, id.error());
  auto promise = c.replica.propose(state::AwaitStart{.job = *id});
  const Result<state::Reply> promised = co_await promise;
  if (!promised) co_return error_answer(call, promised.error());
  c.leader.schedule_soon();
  // What starts in this moment is told of, too, and the client waits for that.
  const auto snapshot = c.replica.snapshot();
  const model::Job* job = snapshot->job(*id);
  if (!job) co_return rc_answer(call, Errc::already_done);
  wire::HetJobAllocation allocations = component_allocations(*snapshot, *job);
  if (promised->code == Errc::success && job->request->other_port == 0)  // as in allocate_resources()
    for (wire::ResourceAllocationResponse& component : allocations.components) {
      component.node_cnt = 0;
      component.node_list.clear();
    }
  if (!allocations.components.empty()) allocations.components.front().job_submit_user_msg = std::move(words);
  co_return allocation_answer(c, call, wire::MsgType::RESPONSE_HET_JOB_ALLOCATION, std::move(allocations),
                              job->request->origin_cluster);
}

}  // namespace flurm::ctld
