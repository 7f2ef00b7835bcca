// state/effect.cpp — the stored form of an effect: one record with the same fields for all kinds.
#include "state/effect.hpp"

#include <optional>
#include <tuple>

#include "codec/archive.hpp"
#include "model/trigger.hpp"
#include "state/format.hpp"

namespace flurm::state {
namespace effect {
namespace {

struct Stored {
  End end = End::terminate;
  std::uint16_t signal = 0, flags = 0, op = 0, mail_event = 0, port = 0;
  std::uint32_t step = kNoVal32, node = kNoVal32, user_id = 0, group_id = 0;
  News news = News::none;
  std::string host, text;
  std::shared_ptr<const model::Job> ended;
};

/// The members of an action, and the stored fields that hold them.
template <class Kind>
  requires std::is_empty_v<Kind>
auto mapping(Kind&, Stored&) {
  return std::pair(std::tie(), std::tie());
}
/// Its list is stored after the common fields.
auto mapping(LaunchPrologs&, Stored&) { return std::pair(std::tie(), std::tie()); }
auto mapping(EndJob& a, Stored& s) { return std::pair(std::tie(a.end), std::tie(s.end)); }
auto mapping(SignalJob& a, Stored& s) { return std::pair(std::tie(a.signal, a.flags), std::tie(s.signal, s.flags)); }
auto mapping(SuspendJob& a, Stored& s) { return std::pair(std::tie(a.resume), std::tie(s.op)); }
auto mapping(Mail& a, Stored& s) { return std::pair(std::tie(a.event, a.record), std::tie(s.mail_event, s.ended)); }
auto mapping(SignalStep& a, Stored& s) {
  return std::pair(std::tie(a.signal, a.terminate, a.step, a.node), std::tie(s.signal, s.flags, s.step, s.node));
}
auto mapping(TimeOutStep& a, Stored& s) { return std::pair(std::tie(a.step), std::tie(s.step)); }
auto mapping(ReduceMemory& a, Stored& s) { return std::pair(std::tie(a.mib), std::tie(s.step)); }
auto mapping(LaunchStep& a, Stored& s) { return std::pair(std::tie(a.step), std::tie(s.step)); }
auto mapping(NotifyClient& a, Stored& s) {
  return std::pair(std::tie(a.op, a.step, a.news, a.host, a.text, a.port, a.uid),
                   std::tie(s.op, s.step, s.news, s.host, s.text, s.port, s.user_id));
}
auto mapping(RebootNode& a, Stored& s) {
  return std::pair(std::tie(a.node, a.power_action, a.features), std::tie(s.node, s.host, s.text));
}
auto mapping(RunTrigger& a, Stored& s) {
  return std::pair(std::tie(a.argument, a.program, a.user_id, a.group_id),
                   std::tie(s.host, s.text, s.user_id, s.group_id));
}
auto mapping(LeaveNode& a, Stored& s) { return std::pair(std::tie(a.end, a.node), std::tie(s.end, s.node)); }
auto mapping(LogCompletion& a, Stored& s) { return std::pair(std::tie(a.record), std::tie(s.ended)); }
auto mapping(PowerChange& a, Stored& s) {
  return std::pair(std::tie(a.power_action, a.nodes), std::tie(s.host, s.text));
}
auto mapping(BudgetMail& a, Stored& s) { return std::pair(std::tie(a.account, a.tres), std::tie(s.host, s.text)); }
auto mapping(RunReservationScripts& a, Stored& s) {
  return std::pair(std::tie(a.reservation, a.prolog, a.epilog), std::tie(s.text, s.op, s.flags));
}

void store(Action& action, Stored& stored) {
  std::visit(
      [&](auto& each) {
        auto [members, slots] = mapping(each, stored);
        slots = members;
      },
      action);
}

void restore(Action& action, Stored& stored) {
  std::visit(
      [&](auto& each) {
        auto [members, slots] = mapping(each, stored);
        members = slots;
      },
      action);
}

/// Kinds are numbered from 1. Returns false for an unknown one.
template <std::size_t kIndex = 0>
bool set_kind(Action& action, std::uint8_t kind) {
  if constexpr (kIndex == std::variant_size_v<Action>) {
    return false;
  } else {
    if (kind != kIndex + 1) return set_kind<kIndex + 1>(action, kind);
    action.emplace<kIndex>();
    return true;
  }
}

}  // namespace
}  // namespace effect

void fields(codec::Archive& ar, Effect& effect) {
  effect::Stored stored;
  if (!ar.fills()) store(effect.action, stored);
  auto kind = static_cast<std::uint8_t>(effect.action.index() + 1);
  ar("id", effect.id);
  ar("kind", kind);
  if (ar.fills() && !effect::set_kind(effect.action, kind)) return ar.reject("unknown kind of effect");
  ar("job", effect.job);
  ar("restart_count", effect.restart_count);
  ar("end", stored.end);
  ar("signal", stored.signal);
  ar("flags", stored.flags);
  ar("op", stored.op);
  ar("mail_event", stored.mail_event);
  ar("created", effect.created);
  ar("step", stored.step);
  ar("node", stored.node);
  ar("news", stored.news);
  ar("host", stored.host);
  ar("text", stored.text);
  ar("port", stored.port);
  ar("user_id", stored.user_id);
  ar("group_id", stored.group_id);
  if ((ar.version() >= 12 && effect.is<effect::LogCompletion>()) ||
      (ar.version() >= model::kSafeDefaults && effect.is<effect::Mail>())) {
    auto job = stored.ended ? std::optional(*stored.ended) : std::nullopt;
    ar("ended", codec::present_bool(job));
    if (ar.fills() && job) stored.ended = std::make_shared<const model::Job>(std::move(*job));
  }
  if (ar.fills()) restore(effect.action, stored);
  if (auto* prologs = std::get_if<effect::LaunchPrologs>(&effect.action))
    ar("completed", prologs->completed, codec::since(15));
  if (auto* trigger = std::get_if<effect::RunTrigger>(&effect.action))
    ar("user_name", trigger->user_name, codec::since(16));
}

}  // namespace flurm::state
