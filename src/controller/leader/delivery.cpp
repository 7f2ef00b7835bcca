// leader/delivery.cpp — see delivery.hpp.
#include "leader/delivery.hpp"

#include <arpa/inet.h>

#include "base/log.hpp"
#include "io/host_address.hpp"
#include "io/users_host.hpp"
#include "wire/msg/job_control.hpp"
#include "wire/msg/job_requests.hpp"
#include "wire/msg/srun.hpp"

namespace flurm::ctld {
namespace {

/// A client has this long to take the news. It has a thread for nothing else.
constexpr std::uint64_t kClientMs = 5000;
/// Of a query, so that a dead host is noticed soon. It allows for two lost packets.
constexpr std::uint64_t kConnectMs = 3500;

}  // namespace

rpc::Address node_address(const model::Node& node) {
  return {.host = node.config.address.empty() ? node.config.name : node.config.address, .port = node.config.port};
}

std::uint16_t node_version(const model::Node& node) {
  return node.protocol_version ? node.protocol_version : wire::v22_05;
}

std::uint16_t client_version(std::uint16_t known) { return wire::supported(known) ? known : wire::kOldestVersion; }

Result<void> was_heard(const rpc::Response& response) {
  const Errc code = response.code().value_or(Errc::success);
  if (code != Errc::protocol_authentication && code != Errc::auth_cred_invalid) return {};
  return fail(
      code,
      "the node cannot verify the controller's credential; check that its munged is running with the cluster's key");
}

rpc::CallOptions Delivery::node_options() const {
  rpc::CallOptions options;
  options.timeout_ms = std::uint64_t{context_.config->msg_timeout} * 1000;
  options.restrict_uid = node_user_;
  return options;
}

template <class T>
io::Task<Result<T>> Delivery::observed(model::NodeId id, bool decides, io::Task<Result<T>> sending) {
  constexpr std::uint64_t kSlowFailureMs = 900;  // a refused connection costs nothing
  const std::uint64_t begun_ms = io::monotonic_ms();
  Result<T> result = co_await sending;
  const bool has_timed_out = !result && io::monotonic_ms() - begun_ms >= kSlowFailureMs;
  if (has_timed_out && decides) silent_.insert(id);
  if (has_timed_out && !decides) on_doubt_(id);
  if (result || (decides && !has_timed_out)) silent_.erase(id);
  co_return result;
}

template <class T>
io::Task<Result<T>> Delivery::refused(model::NodeId id) {
  on_doubt_(id);
  co_return fail(Errc::communications_connection, "the node is not responding");
}

io::Task<Result<Errc>> Delivery::order(const model::Node& node, wire::MsgType type, io::SharedBytes body,
                                       std::uint16_t version) {
  if (is_silent(node.id)) return refused<Errc>(node.id);
  return observed(node.id, false,
                  send_order(node_address(node), runs_slurmd(node) ? std::nullopt : std::optional(node.id), type,
                             std::move(body), version));
}

io::Task<Result<Errc>> Delivery::send_order(rpc::Address node, std::optional<model::NodeId> id, wire::MsgType type,
                                            io::SharedBytes body, std::uint16_t version) {
  const auto place = co_await node_gate_.enter();
  const auto ticket = unanswered_.sent(node.text());  // The check of its stamp can go unanswered too.
  Result<void> admitted;
  if (id && stamps_.needs_check(*id)) {
    admitted = co_await stamps_.check(*id);
  }
  if (context_.replica.lineage().is_contradicted())
    admitted = fail(Errc::communications_connection, "the controllers' state is out of date");
  if (!admitted) {
    unanswered_.ended(ticket, false);
    node_gate_.leave(place);
    co_return fail(admitted.error());
  }
  const Result<rpc::Response> response = co_await courier_.call(node, type, std::move(body), version, node_options());
  unanswered_.ended(ticket, response && was_heard(*response));
  node_gate_.leave(place);
  if (!response) co_return std::unexpected(response.error());
  if (id) stamps_.renew(*id);
  if (const Result<void> heard = was_heard(*response); !heard)
    co_return fail(Errc::access_denied, "{}", heard.error().text);  // unlike any other error, this proves non-delivery
  if (const auto code = response->code()) co_return *code;
  co_return fail(Errc::unexpected_msg, "unexpected response from {}: {}", node.text(),
                 rpc::type_text(response->type()));
}

io::Task<Result<rpc::Response>> Delivery::ask(const model::Node& node, wire::MsgType type, std::string body) {
  return is_silent(node.id) ? refused<rpc::Response>(node.id) : reach(node, type, std::move(body));
}

io::Task<Result<rpc::Response>> Delivery::reach(const model::Node& node, wire::MsgType type, std::string body) {
  const bool registers = type == wire::MsgType::REQUEST_NODE_REGISTRATION_STATUS;
  if (node.protocol_version == 0 && registers)
    return observed(node.id, true, ask_in_any_version(node_address(node), type));
  rpc::CallOptions options = node_options();
  options.connect_ms = std::min(kConnectMs, options.timeout_ms);
  return observed(node.id, registers || type == wire::MsgType::REQUEST_PING,
                  client_.call(node_address(node), type, std::move(body), node_version(node), std::move(options)));
}

/// A slurmd reads only the last few protocols; each release reads one of these.
io::Task<Result<rpc::Response>> Delivery::ask_in_any_version(rpc::Address node, wire::MsgType type) {
  static constexpr std::uint16_t kTried[] = {wire::v22_05, wire::v24_11, wire::v23_02};
  Result<rpc::Response> response;
  for (const std::uint16_t version : kTried) {
    response = co_await client_.call(node, type, std::string(), version, node_options());
    const bool is_away = !response && (response.error().code == Errc::communications_connection ||
                                       response.error().code == Errc::timed_out);
    if (is_away || (response && response->code().value_or(Errc::success) == Errc::success)) break;
  }
  co_return response;
}

io::Task<> Delivery::tell(rpc::Address node, wire::MsgType type, std::string body, std::uint16_t version) {
  const Result<Errc> answered = co_await send_order(node, std::nullopt, type, io::share(std::move(body)), version);
  if (!answered)
    log(Level::warn, "node.not_told",
        {{"node", node.text()}, {"type", wire::msg_type_name(type)}, {"error", answered.error().text}});
}

io::Task<> Delivery::tell_client(rpc::Address client, wire::MsgType type, std::string body, std::uint16_t version,
                                 std::uint32_t uid) {
  rpc::CallOptions options;
  options.timeout_ms = kClientMs;
  options.restrict_uid = uid;
  auto looking = io::look_up_users_host(client_.loop(), client.host, uid, io::Deadline::in_ms(kClientMs));
  const Result<std::string> host = co_await looking;
  if (!host) {
    log(Level::verbose, "client.not_told", {{"client", client.text()}, {"error", host.error().text}});
    co_return;
  }
  client.host = *host;
  co_await client_gate_.enter(uid);
  const Result<void> answered = co_await client_.notify(client, type, std::move(body), version, std::move(options));
  client_gate_.leave(uid);
  // Who does not listen any more has ended.
  if (!answered)
    log(Level::verbose, "client.not_told",
        {{"client", client.text()}, {"type", wire::msg_type_name(type)}, {"error", answered.error().text}});
}

wire::Addr resolved(const rpc::Address& at) {
  const Result<std::string> numeric = io::resolve_host(at.host);
  if (!numeric) return {};
  const bool is_ipv6 = numeric->contains(':');
  std::string bytes(is_ipv6 ? sizeof(in6_addr) : sizeof(in_addr), '\0');
  inet_pton(is_ipv6 ? AF_INET6 : AF_INET, numeric->substr(0, numeric->find('%')).c_str(), bytes.data());
  return wire::make_addr(bytes, at.port);
}

bool Delivery::notify_owner(const state::ClusterState& state, const model::Job& job, const std::string& text) {
  const model::JobRequest& r = *job.request;
  if (r.other_port != 0 && !r.resp_host.empty()) {
    wire::SrunUser message;
    message.step_id.job_id = job.id;
    message.msg = text;
    const std::uint16_t version = client_version(r.client_version);
    io::spawn(tell_client({.host = r.resp_host, .port = r.other_port}, wire::MsgType::SRUN_USER_MSG,
                          codec::pack(message, version), version, r.user_id));
    return true;
  }
  const model::Node* node = r.batch && job.state.running() ? state.node(job.batch_host) : nullptr;
  if (!node) return false;
  wire::JobNotify message;
  message.step_id.job_id = job.id;
  message.message = text;
  tell_node(*node, wire::MsgType::REQUEST_JOB_NOTIFY, message);
  return true;
}

}  // namespace flurm::ctld
