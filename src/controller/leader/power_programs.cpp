// leader/power_programs.cpp — ResumeProgram, SuspendProgram, ResumeFailProgram, RebootProgram and the PowerActions that
// stand for them. A part of effects.cpp.
//
// The effect stays until its program has ended, so the next leader runs again what was cut short: for those of the
// nodes with which nothing else has happened since.
#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <map>

#include "base/hostlist.hpp"
#include "base/json_text.hpp"
#include "base/slurm_releases.hpp"
#include "conf/power.hpp"
#include "io/worker.hpp"
#include "leader/effects.hpp"
#include "state/power.hpp"
#include "state/shown_priority.hpp"
#include "translate/sharing.hpp"
#include "wire/msg/daemon_control.hpp"

namespace flurm::ctld {
namespace {

struct PowerProgram {
  std::string configured;  // a path, or the name of an action
  std::string_view event;
  Level level;
  std::uint32_t flag;  // of the nodes that it is for
};

PowerProgram power_program(const conf::Config& config, const state::Effect& effect) {
  if (effect.is<state::effect::ResumeNodes>())
    return {config.resume_program, "power.resume", Level::info, node_flag::powering_up};
  if (effect.is<state::effect::SuspendNodes>())
    return {config.suspend_program, "power.suspend", Level::info, node_flag::powering_down};
  return {config.resume_fail_program, "power.resume_timeout", Level::error, node_flag::powered_down};
}

/// As before 26.05, where "NO" means whole nodes: scripts that start machines job by job go by that.
std::string_view oversubscribe_word(std::uint16_t shared) {
  constexpr std::string_view kWords[] = {"NO", "YES", "USER", "MCS", "TOPO"};  // by job_shared
  return shared < std::size(kWords) ? kWords[shared] : "OK";
}

/// With the fields of 22.05 (all_nodes, nodes) and those of later releases.
/// Source: slurm 22.05 and 26.05 src/slurmctld/power_save.c _do_power_work().
std::string resume_json(const state::ClusterState& state, const std::vector<std::string>& names) {
  const auto or_null = [](const std::string& text) { return text.empty() ? "null" : json_text(text); };
  std::map<JobId, std::vector<std::string>> by_job;
  for (const std::string& name : names)
    for (const JobId id : state.node(name)->jobs) by_job[id].push_back(name);
  const state::ShownPriorities priorities(state);
  std::string jobs;
  for (const auto& [id, nodes] : by_job) {
    const model::Job& job = *state.job(id);
    const Sharing sharing = sharing_of(state, job);
    const std::string list = json_text(compress_hosts(nodes));
    jobs += fmt::format(R"({}{{"exclusive":"{}","extra":{},"job_id":{},"features":{},"nodes":{},"nodes_alloc":{},)"
                        R"("nodes_resume":{},"oversubscribe":"{}","partition":{},"priority":{},"reservation":{}}})",
                        jobs.empty() ? "" : ",", sharing.exclusive_word(), or_null(job.request->extra), id.v,
                        or_null(job.preferred ? job.request->prefer : job.request->features), list,
                        json_text(job.allocation->nodes), list, oversubscribe_word(shown_shared(state, job)),
                        json_text(job.partition), priorities.of(job), or_null(job.reservation));
  }
  return fmt::format(R"({{"jobs":[{0}],"all_nodes":{1},"all_nodes_resume":{1}}})", jobs,
                     json_text(compress_hosts(names)));
}

/// Its path. A file with a name, because /proc hides the descriptors of a daemon that has changed its user. Errors: io.
Result<std::string> write_resume_file(std::string_view text) {
  const char* folder = std::getenv("TMPDIR");
  std::string path = fmt::format("{}/flurm-resume-XXXXXX", folder && *folder == '/' ? folder : "/tmp");
  const exec::Fd file(mkostemp(path.data(), O_CLOEXEC));
  if (file && exec::write_all(file.get(), text)) return path;
  const int error = errno;
  if (file) unlink(path.c_str());
  return fail(Errc::io, "{}: {}", path, std::strerror(error));
}

std::string how_it_failed(const Result<int>& ended) {
  if (!ended) return ended.error().text;
  return WIFEXITED(*ended) ? fmt::format("exit status {}", WEXITSTATUS(*ended))
                           : fmt::format("signal {}", WTERMSIG(*ended));
}

exec::SpawnSpec action_spec(const conf::PowerAction& action, const std::string& nodes, const std::string& config_file) {
  exec::SpawnSpec spec;
  spec.program = action.argv.front();
  spec.argv = action.argv;
  spec.argv.push_back(nodes);
  spec.env.push_back("SLURM_CONF=" + config_file);
  if (const char* path = std::getenv("PATH")) spec.env.push_back(fmt::format("PATH={}", path));
  return spec;
}

void run_on_nodes(Delivery& delivery, const state::ClusterState& state, const std::vector<std::string>& names,
                  const conf::PowerAction& action) {
  for (const std::string& name : names) {
    const model::Node& node = *state.node(name);
    if (node_version(node) >= wire::v26_05)
      delivery.tell_node(node, wire::MsgType::REQUEST_RUN_POWER_ACTION, wire::RunPowerAction{action.name, "", ""});
    else
      log(Level::error, "power.program_failed",
          {{"program", action.name}, {"nodes", name}, {"error", "Location=slurmd needs flurmnd, or slurmd 26.05"}});
  }
}

}  // namespace

void Effects::begin_reboots(const std::vector<state::Effect>& effects) {
  constexpr std::size_t kNodesMax = 1000;  // so that their names fit into one argument
  std::map<std::pair<std::string, std::string>, std::vector<state::Effect>> groups;
  for (const state::Effect& effect : effects) {
    if (!effect.is<state::effect::RebootNode>()) continue;
    const auto& reboot = effect.as<state::effect::RebootNode>();
    auto& group = groups[{reboot.power_action, reboot.features}];
    if (group.size() == kNodesMax) io::spawn(reboot_nodes(std::exchange(group, {})));
    group.push_back(effect);
  }
  for (auto& [key, group] : groups) io::spawn(reboot_nodes(std::move(group)));
}

io::Task<> Effects::reboot_nodes(std::vector<state::Effect> effects) {
  const std::uint64_t epoch = leadership_epoch_;
  const auto& reboot = effects.front().as<state::effect::RebootNode>();
  const auto action = conf::reboot_action(*context_.config, reboot.power_action);
  state::EffectsDone closed;
  std::vector<std::string> names;
  for (const state::Effect& effect : effects) {
    closed.effects.push_back(effect.id);
    const auto node = context_.replica.snapshot()->nodes.get(effect.as<state::effect::RebootNode>().node);
    if (!node || !node->has(node_flag::reboot_issued)) continue;
    log(Level::info, "node.reboot", {{"node", node->config.name}, {"features", reboot.features}});
    if (action && !action->on_node) {
      names.push_back(node->config.name);
      continue;
    }
    wire::Reboot order;
    order.features = reboot.features;
    order.power_action_name = reboot.power_action;
    delivery_.tell_node(*node, wire::MsgType::REQUEST_REBOOT_NODES, order);
  }
  if (action && !names.empty()) {
    const std::string list = compress_hosts_sorted(names);
    exec::SpawnSpec spec = action_spec(*action, list, context_.config_file);
    if (!reboot.features.empty()) spec.argv.push_back(reboot.features);
    auto running = run_program(std::move(spec), std::max<std::int64_t>(context_.config->resume_timeout, 1) * 1000);
    const Result<int> ended = co_await running;
    if (epoch != leadership_epoch_) co_return;
    if (!ended || *ended != 0)
      log(Level::error, "power.program_failed",
          {{"program", action->argv.front()}, {"nodes", list}, {"error", how_it_failed(ended)}});
  }
  auto closing = propose(std::move(closed));
  co_await closing;
}

io::Task<> Effects::run_power_program(state::Effect effect, state::effect::PowerChange change) {
  const std::uint64_t epoch = leadership_epoch_;
  const PowerProgram program = power_program(*context_.config, effect);
  auto state = context_.replica.snapshot();
  std::vector<std::string> names = expand_hosts(change.nodes, state->next_node_id).value_or(std::vector<std::string>());
  std::erase_if(names, [&](const std::string& name) {
    const model::Node* node = state->node(name);
    return !node || !node->asleep() || !node->has(program.flag) || node->power.since != effect.created;
  });
  const std::string list = compress_hosts(names);
  if (!names.empty()) log(program.level, program.event, {{"nodes", list}});
  const auto action =
      conf::power_action_of(*context_.config, change.power_action.empty() ? program.configured : change.power_action);
  if (!names.empty() && !action && !change.power_action.empty())
    log(Level::error, "power.program_failed",
        {{"program", change.power_action}, {"nodes", list}, {"error", "this PowerAction is no longer configured"}});
  if (action && action->on_node) run_on_nodes(delivery_, *state, names, *action);
  if (!names.empty() && action && !action->on_node) {
    std::uint16_t patience_s = std::max(context_.config->resume_timeout, context_.config->suspend_timeout);
    for (const std::string& name : names) {
      const state::PowerTimes times = state::power_times(*state, *state->node(name));
      patience_s = std::max(patience_s, std::max(times.resume, times.suspend));
    }
    exec::SpawnSpec spec = action_spec(*action, list, context_.config_file);
    std::string file;
    if (effect.is<state::effect::ResumeNodes>()) {
      auto writing =
          io::on_worker(context_.loop, [state, names] { return write_resume_file(resume_json(*state, names)); });
      const Result<std::string> written = co_await writing;
      if (!written) log(Level::error, "power.no_resume_file", {{"error", written.error().text}});
      file = written.value_or("");
      if (written) spec.env.push_back("SLURM_RESUME_FILE=" + file);
    }
    state.reset();  // the program may take minutes
    if (epoch == leadership_epoch_) {
      auto running = run_program(std::move(spec), std::max<std::int64_t>(patience_s, 1) * 1000);
      const Result<int> ended = co_await running;
      if (epoch == leadership_epoch_ && (!ended || *ended != 0))
        log(Level::error, "power.program_failed",
            {{"program", action->argv.front()}, {"nodes", list}, {"error", how_it_failed(ended)}});
    }
    if (!file.empty()) unlink(file.c_str());
    if (epoch != leadership_epoch_) co_return;
  }
  auto closing = done(effect);
  co_await closing;
}

}  // namespace flurm::ctld
