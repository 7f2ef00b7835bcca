// http_api/job_orders.cpp — see job_orders.hpp.
#include "http_api/job_orders.hpp"

#include <csignal>

#include "codec/unpack.hpp"
#include "handlers/request_table.hpp"
#include "wire/msg/job_control.hpp"
#include "wire/msg/job_desc.hpp"

namespace flurm::api {
namespace {

constexpr std::uint16_t kOrderVersion = wire::v26_05;

rpc::Request request_for(const std::string& order, const std::string& jobs) {
  rpc::Request request;
  request.header.version = kOrderVersion;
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
  if (answer.type == wire::MsgType::RESPONSE_SLURM_RC) {
    const auto code = codec::unpack<std::uint32_t>(answer.body, kOrderVersion);
    return code ? static_cast<Errc>(*code) : Errc::error;
  }
  const auto parts = codec::unpack<wire::JobArrayResponse>(answer.body, kOrderVersion);
  if (!parts) return Errc::error;
  for (const wire::JobArrayResponseTask& each : parts->tasks)
    if (each.error_code != 0) return static_cast<Errc>(each.error_code);
  return Errc::success;
}

}  // namespace

io::Task<Errc> order_jobs(ctld::Controller& controller, Viewer viewer, std::string peer, std::string order,
                          std::string jobs) {
  rpc::Request request = request_for(order, jobs);
  request.identity = {viewer.uid, viewer.gid};
  request.peer = std::move(peer);
  auto answering = ctld::dispatch(controller, ctld::Call(std::move(request)));
  const ctld::Answer answer = co_await answering;
  co_return code_of(answer);
}

}  // namespace flurm::api
