// http_api/gpu_requests.cpp — see gpu_requests.hpp.
#include "http_api/gpu_requests.hpp"

#include <algorithm>

#include "base/plural.hpp"
#include "http_api/arguments.hpp"
#include "http_api/orders.hpp"
#include "http_api/slurm_requests.hpp"
#include "io/clock.hpp"
#include "recovery/gpus_of_run.hpp"
#include "translate/node_actions.hpp"

namespace flurm::api {
namespace {

/// Errors: invalid_node_name, not_supported.
Result<const model::Node*> own_node(const Asked& asked) {
  const model::Node* node = asked.state->node(asked.subject);
  if (!node || node->removed) return fail(Errc::invalid_node_name, "node {} not found", printable(asked.subject));
  if (node->slurms) return fail(Errc::not_supported, "node {} is still assigned to Slurm", asked.subject);
  return node;
}

Result<state::UpdateGpus> gpu_update(const Asked& asked) {
  FLURM_TRY(const model::Node* node, own_node(asked));
  FLURM_TRY(const Arguments arguments, Arguments::parse(asked.request.body));
  state::UpdateGpus command{.node = node->id, .drains = asked.request.path.ends_with("/drain-gpus")};
  FLURM_TRY(command.gpus, recovery::parse_gpu_list(arguments.text("gpus")));
  if (command.drains) {
    FLURM_TRY(command.reason, drain_reason(arguments));
  }
  FLURM_TRY_VOID(state::check_gpu_update(asked.state->settings.gres_types, *node, command));
  return command;
}

/// Names the number of jobs that keep the GPUs.
std::string result_of_gpu_update(const State& state, const state::UpdateGpus& command) {
  const model::Node& node = *state.node(command.node);
  const bool is_one = command.gpus.size() == 1;
  const std::string subject =
      fmt::format("{} of {} {}", model::gpus_text(command.gpus), node.config.name, is_one ? "is" : "are");
  if (!command.drains) return subject + " in service.";
  const auto has_one = [&](JobId id) {
    const model::NodeShare* share = state.job(id)->allocation->share_on(node.id);
    return share && std::ranges::find_first_of(command.gpus, model::gpu_numbers(share->gres)) != command.gpus.end();
  };
  const auto jobs = static_cast<std::size_t>(std::ranges::count_if(node.jobs, has_one));
  if (jobs == 0) return subject + " drained.";
  return fmt::format("{} drained. {} still using {}.", subject, count_text(jobs, "job is", "jobs are"),
                     is_one ? "it" : "them");
}

/// Returns what will happen. Errors: disabled, invalid_node_state.
Result<std::string> plan_of_check(const conf::NodeCheckRule& rule, const State& state, const model::Node& node) {
  const std::string& name = node.config.name;
  if (rule.mode == conf::PolicyMode::off)
    return fail(Errc::disabled, "no node check is configured: add NodeCheck=\"program=PATH\" to flurm.conf");
  if (!recovery::check_partition(rule, ctld::node_view(state, io::now()), node.id))
    return fail(Errc::disabled, "NodeCheck does not cover node {}: it is in none of its partitions", name);
  if (const JobId running = recovery::health_of(node).check_job; running.v != 0)
    return fail(Errc::invalid_node_state, "check job {} is already running on node {}", running.v, name);
  const bool is_up = node.base != model::NodeBase::down && node.base != model::NodeBase::future && !node.asleep();
  if (!is_up || node.has(model::node_flag::no_respond | model::node_flag::invalid_reg | model::node_flag::fail))
    return fail(Errc::invalid_node_state, "node {} cannot run a check in its state; see 'flurm explain --node {}'",
                name, name);
  const std::string when =
      node.jobs.empty()
          ? fmt::format("The check of {} starts now.", name)
          : fmt::format("Node {} is drained, and its check starts when its {} ended.", name,
                        node.jobs.size() == 1 ? "job has" : count_text(node.jobs.size(), "job") + " have");
  return fmt::format("{} 'flurm explain --node {}' shows the result.", when, name);
}

io::Task<http::Response> commit_for(ctld::Controller& controller, const Asked& asked, state::Command command,
                                    std::string message) {
  auto committing = commit_order(controller, asked, std::move(command));
  if (const Result<void> committed = co_await committing; !committed) co_return refusal(committed.error());
  co_return asked.answer(Json::object().set("message", message));
}

}  // namespace

io::Task<http::Response> change_gpus(ctld::Controller& controller, const Asked& asked) {
  const Result<state::UpdateGpus> command = gpu_update(asked);
  if (!command) co_return refusal(command.error());
  auto committing = commit_for(controller, asked, *command, result_of_gpu_update(*asked.state, *command));
  co_return co_await committing;
}

io::Task<http::Response> request_node_check(ctld::Controller& controller, const Asked& asked) {
  const Result<const model::Node*> node = own_node(asked);
  if (!node) co_return refusal(node.error());
  const Result<std::string> plan = plan_of_check(controller.recovery_policy.node_check, *asked.state, **node);
  if (!plan) co_return refusal(plan.error());
  auto committing = commit_for(controller, asked, state::RequestNodeCheck{(*node)->id}, *plan);
  co_return co_await committing;
}

}  // namespace flurm::api
