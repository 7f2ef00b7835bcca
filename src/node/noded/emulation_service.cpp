// noded/emulation_service.cpp — one process that stands for many nodes: a listener for each, one way to the controller.
#include <sys/resource.h>
#include <unistd.h>

#include <deque>
#include <memory>
#include <vector>

#include "auth/authenticator.hpp"
#include "daemon/begin.hpp"
#include "daemon/signals.hpp"
#include "io/timer.hpp"
#include "noded/context/node_config.hpp"
#include "noded/daemon.hpp"
#include "noded/emulation.hpp"
#include "noded/reporting/controller_client.hpp"
#include "noded/service.hpp"
#include "rpc/forward.hpp"
#include "rpc/server.hpp"

namespace flurm::noded {
namespace {

/// Nodes that register at the same time.
constexpr std::size_t kRegistering = 64;
/// To the controller. Real nodes have their own, so their reports do not wait for one another.
constexpr std::size_t kConnections = 64;
/// For connections, beside one descriptor for each node.
constexpr rlim_t kSpareDescriptors = 1024;

Result<void> raise_descriptor_limit(std::size_t nodes) {
  rlimit limit{};
  getrlimit(RLIMIT_NOFILE, &limit);
  const rlim_t needed = nodes + kSpareDescriptors;
  if (limit.rlim_cur >= needed) return {};
  limit.rlim_cur = needed;
  limit.rlim_max = std::max(limit.rlim_max, needed);  // root may
  if (setrlimit(RLIMIT_NOFILE, &limit) == 0) return {};
  return fail(Errc::einval, "{} nodes need {} file descriptors; raise the limit (ulimit -n)", nodes, needed);
}

class Emulation {
 public:
  explicit Emulation(EmulatedSite site)
      : config_(std::move(site.config)),
        authenticator_(daemon::make_authenticator(site.authentication, nullptr)),
        client_(loop_, *authenticator_),
        controller_(client_, config_, site.slurm_user_id, kConnections),
        forwarder_(client_, [this](const std::string& name) { return address_of(name); }),
        shared_{.loop = loop_,
                .controller = controller_,
                .slurm_user_id = site.slurm_user_id,
                .version = "flurm-" FLURM_VERSION,
                .host_name = short_host_name(),
                .arch = site.arch,
                .os = site.os,
                .config_hash = config_.hash_val,
                .shut_down = [this] { loop_.stop(); }} {
    for (EmulatedSite::Node& node : site.nodes)
      nodes_.emplace_back(shared_, std::move(node.definition), std::move(node.gres));
  }

  Result<void> run() {
    for (EmulatedNode& node : nodes_) {
      rpc::ServerOptions server;
      server.port = node.definition().port;
      server.accept_replayed = true;  // forwarded credentials come to several nodes of this process
      server.forwarder = &forwarder_;
      FLURM_TRY(auto listening, rpc::Server::listen(loop_, *authenticator_, server, [&node](rpc::Request request) {
                  return node.handle(std::move(request));
                }));
      servers_.push_back(std::move(listening));
    }
    const daemon::Signals signals(loop_, {.end = [this] { loop_.stop(); }, .reread = [] {}});
    log(Level::info, "emulation.started", {{"nodes", nodes_.size()}});
    for (std::size_t i = 0; i < kRegistering; ++i) io::spawn(register_some(*this));
    daemon::ready(fmt::format("emulating {} nodes", nodes_.size()));
    loop_.run();
    log(Level::info, "emulation.stopped");
    return {};
  }

 private:
  static io::Task<void> register_some(Emulation& self) {
    while (self.registered_ < self.nodes_.size()) {
      auto registering = self.nodes_[self.registered_++].register_node();
      co_await registering;
    }
  }

  Result<rpc::Address> address_of(const std::string& name) const {
    const auto index = find_node(config_, name, {});
    if (!index) return fail(Errc::invalid_node_name, "{}", name);
    const conf::NodeDef& node = config_.nodes[*index];
    return rpc::Address{node.addr.empty() ? node.hostname : node.addr, node.port};
  }

  conf::Config config_;
  io::Loop loop_;
  std::unique_ptr<const auth::Authenticator> authenticator_;
  rpc::Client client_;
  ControllerClient controller_;
  rpc::Forwarder forwarder_;
  EmulationContext shared_;
  std::deque<EmulatedNode> nodes_;
  std::vector<std::unique_ptr<rpc::Server>> servers_;
  std::size_t registered_ = 0;
};

}  // namespace

Result<void> run_emulation(const ServiceOptions& options, const std::string& nodes) {
  log_open("flurmnd", "", daemon::level_of(conf::kLogInfo, options.manner.verbose));
  std::vector<conf::Diagnostic> problems;
  auto site = load_emulated(options.conf_file, nodes, problems);
  log_problems(problems);
  if (!site) return std::unexpected(site.error());
  if (site->nodes.empty()) return fail(Errc::invalid_node_name, "{} defines no nodes", options.conf_file);
  FLURM_TRY_VOID(raise_descriptor_limit(site->nodes.size()));
  FLURM_TRY_VOID(
      daemon::begin(options.manner, {.program = "flurmnd",
                                     .user = auth::this_user(),
                                     .level = daemon::level_of(site->config.slurmd_debug, options.manner.verbose)}));
  // Left alone at the end, as in run_service(): coroutines under way refer to it.
  static auto* const emulation = new Emulation(std::move(*site));
  return emulation->run();
}

}  // namespace flurm::noded
