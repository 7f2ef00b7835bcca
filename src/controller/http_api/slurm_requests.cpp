// http_api/slurm_requests.cpp — see slurm_requests.hpp.
#include "http_api/slurm_requests.hpp"

#include <csignal>

#include "base/words.hpp"
#include "codec/unpack.hpp"
#include "handlers/audit/request_audit.hpp"
#include "handlers/request_table.hpp"
#include "http_api/arguments.hpp"
#include "state/commands/handlers.hpp"
#include "state/nodes/node_selection.hpp"
#include "translate/reservation.hpp"
#include "wire/msg/job_control.hpp"
#include "wire/msg/job_desc.hpp"
#include "wire/msg/job_requests.hpp"
#include "wire/msg/update_node.hpp"

namespace flurm::api {
namespace {

constexpr std::uint16_t kOrderVersion = wire::v26_05;

rpc::Request request_for(const std::string& order, const std::string& jobs) {
  rpc::Request request;
  if (order == "cancel") {
    auto kill = std::make_shared<wire::JobStepKill>();
    kill->sjob_id = jobs;
    kill->signal = SIGKILL;
    request.header.msg_type = wire::MsgType::REQUEST_KILL_JOB;
    request.message = std::move(kill);
  } else {
    auto update = std::make_shared<wire::JobDesc>();
    update->job_id_str = jobs;
    update->priority = order == "hold" ? 0 : kInfinite32;
    request.header.msg_type = wire::MsgType::REQUEST_UPDATE_JOB;
    request.message = std::move(update);
  }
  return request;
}

Errc code_of(const ctld::Answer& answer) {
  if (answer.type == wire::MsgType::RESPONSE_SLURM_RC || answer.type == wire::MsgType::RESPONSE_SLURM_RC_MSG) {
    const auto code = codec::unpack<std::uint32_t>(answer.body.substr(0, sizeof(std::uint32_t)), kOrderVersion);
    return code ? static_cast<Errc>(*code) : Errc::error;
  }
  const auto parts = codec::unpack<wire::JobArrayResponse>(answer.body, kOrderVersion);
  if (!parts) return Errc::error;
  // Tasks that have ended do not make the change of an array's other tasks a failure.
  const bool has_effect = std::ranges::count(parts->tasks, 0U, &wire::JobArrayResponseTask::error_code) != 0;
  for (const wire::JobArrayResponseTask& each : parts->tasks)
    if (const auto code = static_cast<Errc>(each.error_code);
        code != Errc::success && !(has_effect && code == Errc::job_finished))
      return code;
  return Errc::success;
}

io::Task<ctld::Answer> dispatch_for(ctld::Controller& controller, const Asked& asked, rpc::Request request) {
  request.header.version = kOrderVersion;
  request.identity = {asked.viewer.uid, asked.viewer.gid};
  request.peer = asked.request.peer;
  ctld::Call call(std::move(request));
  call.audit = ctld::begin_audit(audit_origin(asked.viewer, asked.request));
  return ctld::dispatch(controller, std::move(call));
}

http::Response outcome_of(const ctld::Answer& answer) {
  const Errc code = code_of(answer);
  if (code == Errc::user_id_missing)
    return refusal(403, "access denied: only the job's owner, operators and coordinators of its account can do this");
  if (code == Errc::invalid_node_state)
    return refusal(409, "the node's state does not allow this: only a drained or down node can be resumed");
  return code == Errc::success ? done() : refusal(Error{code, ""});
}

Result<rpc::Request> node_update(const Asked& asked) {
  FLURM_TRY(const Arguments arguments, Arguments::parse(asked.request.body));
  auto update = std::make_shared<wire::UpdateNode>();
  update->node_names = asked.subject;
  update->node_state = model::node_flag::resume;
  if (asked.request.path.ends_with("/drain")) {
    update->node_state = model::node_flag::drain;
    FLURM_TRY(update->reason, drain_reason(arguments));
  }
  rpc::Request request;
  request.header.msg_type = wire::MsgType::REQUEST_UPDATE_NODE;
  request.message = std::move(update);
  return request;
}

Json reservations_json(const wire::ReserveInfoArray& visible, const Asked& asked) {
  Json list = Json::list();
  for (const wire::ReserveInfo& each : visible.reservation_array)
    list.add(Json::object()
                 .set("name", each.name)
                 .set("start_time", each.start_time)
                 .set("end_time", each.end_time)
                 .set("nodes", each.node_list)
                 .set("whole_nodes", each.core_spec.empty())
                 .set("maintenance", (each.flags & model::resv_flag::maint) != 0)
                 .set("users", each.users)
                 .set("groups", each.groups)
                 .set("accounts", each.accounts)
                 .set("licenses", each.licenses));
  std::vector<model::NodeId> reserved;
  const std::vector<std::uint32_t> flags = ctld::reserved_flags(*asked.state, io::now());
  for (model::NodeId id = 0; asked.viewer.may(Action::view_nodes) && id < flags.size(); ++id)
    if (flags[id] != 0) reserved.push_back(id);
  return Json::object().set("reservations", list).set("reserved_nodes", state::node_list(*asked.state, reserved));
}

}  // namespace

io::Task<http::Response> change_job(ctld::Controller& controller, const Asked& asked) {
  const std::string& path = asked.request.path;
  auto answering = dispatch_for(controller, asked, request_for(path.substr(path.rfind('/') + 1), asked.subject));
  const ctld::Answer answer = co_await answering;
  co_return outcome_of(answer);
}

Result<std::string> drain_reason(const Arguments& arguments) {
  constexpr std::size_t kReasonMax = 1024;
  std::string reason = printable(trimmed(arguments.text("reason"), " \t\r\n"));
  if (reason.empty() || reason.size() > kReasonMax)
    return fail(Errc::einval, "a reason of 1 to {} bytes is required", kReasonMax);
  return reason;
}

bool may_release(const State& state, const Viewer& viewer, const model::Job& job) {
  if (!job.state.pending() || job.priority != 0 || !viewer.may(Action::manage_job, job)) return false;
  state::UpdateJobs release{
      .targets = {{.job = job.id}}, .uid = viewer.uid, .by_operator = viewer.may(Action::overrule_job)};
  release.priority = kInfinite32;
  State trial = state;
  return state::apply_to(trial, release).code != Errc::access_denied;
}

io::Task<http::Response> change_node(ctld::Controller& controller, const Asked& asked) {
  auto request = node_update(asked);
  if (!request) co_return refusal(request.error());
  const ctld::Answer answer = co_await dispatch_for(controller, asked, std::move(*request));
  co_return outcome_of(answer);
}

io::Task<http::Response> reservation_list(ctld::Controller& controller, const Asked& asked) {
  rpc::Request request;
  request.header.msg_type = wire::MsgType::REQUEST_RESERVATION_INFO;
  request.message = std::make_shared<wire::LastUpdate>();
  const ctld::Answer answer = co_await dispatch_for(controller, asked, std::move(request));
  if (answer.type != wire::MsgType::RESPONSE_RESERVATION_INFO) co_return outcome_of(answer);
  const auto visible = codec::unpack<wire::ReserveInfoArray>(answer.body, kOrderVersion);
  co_return visible ? asked.answer(reservations_json(*visible, asked)) : refusal(visible.error());
}

}  // namespace flurm::api
