// handlers/nodes/power.cpp — scontrol update SuspendExcNodes=, SuspendExcParts= and SuspendExcStates=, also with += and
// -=. Source: slurm 26.05 src/slurmctld/proc_req.c _slurm_rpc_set_suspend_exc_nodes() and its kin.
#include "conf/power.hpp"

#include <algorithm>

#include "base/hostlist.hpp"
#include "fmt/format.h"
#include "handlers/audit/request_audit.hpp"
#include "handlers/context/handlers.hpp"
#include "handlers/context/in_turn.hpp"
#include "wire/msg/daemon_control.hpp"

namespace flurm::ctld {
namespace {

constexpr std::uint32_t kExceptionsSet = 0, kExceptionsAdd = 1, kExceptionsRemove = 2;
constexpr std::size_t kExceptionNodesBytesMax = std::size_t{1} << 20, kExceptionWordsBytesMax = std::size_t{1} << 14;

Result<std::string> updated_hosts(const std::string& old, const wire::SuspendExcUpdate& update) {
  if (update.mode == kExceptionsSet) return update.update_str;
  if (old.contains(':') || update.update_str.contains(':'))
    return fail(Errc::invalid_node_name, "+= and -= do not support lists with node counts; set the whole list with =");
  FLURM_TRY(const HostSet before, HostSet::parse(old));
  FLURM_TRY(const HostSet named, HostSet::parse(update.update_str));
  return (update.mode == kExceptionsAdd ? before | named : before - named).str();
}

std::string updated_words(const std::string& old, const wire::SuspendExcUpdate& update, bool any_case) {
  std::vector<std::string_view> words;
  if (update.mode != kExceptionsSet) words = conf::split_list(old);
  for (const std::string_view word : conf::split_list(update.update_str)) {
    std::erase_if(words, [&](std::string_view each) { return any_case ? same_word(each, word) : each == word; });
    if (update.mode != kExceptionsRemove) words.push_back(word);
  }
  return fmt::format("{}", fmt::join(words, ","));
}

Result<model::PowerExceptions> updated_exceptions(const state::ClusterState& state, wire::MsgType type,
                                                  const wire::SuspendExcUpdate& update) {
  const bool of_nodes = type == wire::MsgType::REQUEST_SET_SUSPEND_EXC_NODES;
  const std::size_t most = of_nodes ? kExceptionNodesBytesMax : kExceptionWordsBytesMax;
  if (update.mode > kExceptionsRemove) return fail(Errc::einval, "invalid operator: expected =, += or -=");
  if (update.update_str.size() > most) return fail(Errc::einval, "the list exceeds {} bytes", most);
  model::PowerExceptions out = state.settings.power.exceptions;
  const std::string_view added = update.mode == kExceptionsRemove ? std::string_view() : update.update_str;
  if (of_nodes) {
    FLURM_TRY(out.nodes, updated_hosts(out.nodes, update));
    if (out.nodes.size() > most) return fail(Errc::einval, "the resulting list exceeds {} bytes", most);
    if (const auto parts = conf::parse_kept_nodes(out.nodes); !parts) return fail(parts.error());
  } else if (type == wire::MsgType::REQUEST_SET_SUSPEND_EXC_PARTS) {
    for (const std::string_view name : conf::split_list(added))
      if (!state.partition(name)) return fail(Errc::invalid_partition_name, "unknown partition {}", name);
    out.partitions = updated_words(out.partitions, update, false);
  } else {
    if (const auto states = conf::parse_kept_states(added); !states.unknown.empty())
      return fail(Errc::invalid_node_state, "unknown node state {}", states.unknown);
    out.states = updated_words(out.states, update, true);
  }
  return out;
}

io::Task<Result<state::Reply>> change_exceptions(Controller& c, wire::MsgType type, wire::SuspendExcUpdate request,
                                                 std::uint32_t uid, Audit audit) {
  constexpr int kTries = 100;  // scripts of many nodes may add themselves at other controllers
  for (int tries = 0; tries < kTries; ++tries) {
    const auto snapshot = c.replica.snapshot();
    const auto after = updated_exceptions(*snapshot, type, request);
    if (!after) {
      log(Level::info, "power.exceptions_refused", {{"uid", uid}, {"error", after.error().text}});
      co_return std::unexpected(after.error());
    }
    auto proposal =
        c.replica.propose(attributed(audit, state::SetPowerExceptions{snapshot->settings.power.exceptions, *after}));
    const Result<state::Reply> reply = co_await proposal;
    if (reply && reply->code == Errc::outdated) continue;
    if (reply)
      log(Level::info, "power.exceptions",
          {{"uid", uid}, {"nodes", after->nodes}, {"partitions", after->partitions}, {"states", after->states}});
    co_return reply;
  }
  co_return fail(Errc::eagain);
}

}  // namespace

io::Task<Answer> set_power_exceptions(Controller& c, Call call) {
  const auto* request = call.as<wire::SuspendExcUpdate>();
  if (!request) co_return rc_answer(call, Errc::communications_receive);
  auto changing =
      in_turn(c, c.power_exception_changes, change_exceptions(c, call.type, *request, call.uid, call.audit));
  const Result<state::Reply> reply = co_await changing;
  co_return reply ? rc_answer(call, public_code(reply->code)) : error_answer(call, reply.error());
}

}  // namespace flurm::ctld
