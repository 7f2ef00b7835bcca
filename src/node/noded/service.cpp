// noded/service.cpp — see service.hpp.
#include "noded/service.hpp"

#include <sys/file.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <iterator>
#include <memory>
#include <optional>

#include "auth/authenticator.hpp"
#include "auth/null_hash.hpp"
#include "base/debug_flags.hpp"
#include "base/log.hpp"
#include "conf/restart_settings.hpp"
#include "daemon/begin.hpp"
#include "daemon/communication.hpp"
#include "daemon/notify.hpp"
#include "daemon/port.hpp"
#include "daemon/reloader.hpp"
#include "daemon/sack_server.hpp"
#include "daemon/signals.hpp"
#include "exec/program.hpp"
#include "io/clock.hpp"
#include "io/successor.hpp"
#include "io/timer.hpp"
#include "io/worker.hpp"
#include "noded/configless.hpp"
#include "noded/context/node_config.hpp"
#include "noded/context/own_cpus.hpp"
#include "noded/context/spool_files.hpp"
#include "noded/daemon.hpp"
#include "noded/future_node.hpp"
#include "noded/launch_spec/spank.hpp"
#include "noded/node_service.hpp"
#include "noded/predecessor.hpp"
#include "noded/reporting/controller_client.hpp"
#include "noded/reporting/rpc_peers.hpp"
#include "noded/resources/gpu_detection.hpp"
#include "rpc/forward.hpp"
#include "rpc/server.hpp"

namespace flurm::noded {
namespace {

constexpr const char* kSpoolLock = "/flurmnd.lock";

constexpr std::uint64_t kDrainMs = 1000, kUpgradeDrainMs = 5000, kOwnMemoryMs = 30'000, kDescriptorCheckMs = 2000;
/// For launches, prologs and epilogs before the daemon exits or is replaced. The next daemon repeats what is left.
constexpr std::uint64_t kStopWaitMs = 10'000, kUpgradeWaitMs = 60'000;

/// Makes the spool directory and holds a lock in it: two daemons would take each other's steps.
Result<exec::Fd> lock_spool(const std::string& spool) {
  FLURM_TRY_VOID(daemon::make_folder(spool, auth::this_user()));
  FLURM_TRY(exec::Fd lock, claim_spool_file(spool + kSpoolLock));
  if (flock(lock.get(), LOCK_EX | LOCK_NB) == 0) return lock;
  if (errno == EWOULDBLOCK) return fail(Errc::io, "another flurmnd is using the spool directory {}", spool);
  return fail(Errc::io, "cannot lock the spool directory {}: {}", spool, std::strerror(errno));
}

/// Steps have a job's directory in the spool, and those of a slurmd a socket.
bool has_jobs(const NodeSetup& setup) {
  const std::string& spool = setup.settings.spool_directory;
  return !find_spool_files(spool, "job").empty() || !find_spool_files(spool, setup.facts.node_name + "_").empty();
}

/// problem: why the node should get no jobs; empty if it is ready.
rpc::WebPage probe_page(const http::Request& request, const std::string& problem) {
  if (request.path == "/")
    return {200, "/readyz: 204 while the node can launch jobs\n/livez, /healthz: 204 while the node daemon runs\n"};
  if (request.path == "/readyz" && !problem.empty()) return {503, problem + "\n"};
  if (request.path == "/readyz" && request.query.contains("verbose")) return {200, "ready\n"};
  if (request.path == "/livez" || request.path == "/readyz" || request.path == "/healthz") return {204, ""};
  return {404, "no such endpoint; see / for a list\n"};
}

class Service {
 public:
  Service(const NodeOptions& options, const ServiceOptions& given, daemon::Needs needs, LoadedNode loaded)
      : options_(options),
        manner_(given.manner),
        needs_(std::move(needs)),
        arguments_(given.arguments),
        configless_(!given.conf_server.empty()),
        authenticator_(daemon::make_authenticator(loaded.authentication, nullptr)),
        children_(loop_),
        client_(loop_, *authenticator_),
        clients_(client_),
        nodes_(client_, [this](const std::string& name) { return address_of(name); }),
        controller_(client_, loaded.setup.config, loaded.setup.slurm_user_id),
        credentials_(loop_, *authenticator_, signer_),
        port_(loaded.node.port),
        accept_replayed_(loaded.setup.shares_machine),
        node_(loop_, children_, std::move(loaded.setup), controller_, clients_, nodes_, credentials_),
        forwarder_(client_, [this](const std::string& name) { return address_of(name); }),
        service_(node_, "flurm-" FLURM_VERSION, actions()) {
    node_.spares = &spares_;
    controller_.on_tres = [this](const std::vector<wire::TresRec>& list) { node_.tres.set(list); };
    forwarder_.read_addresses = [this](std::string credential, std::uint16_t version) {
      return read_addresses(*this, std::move(credential), version);
    };
    configure_lookups();
    signer_ = node_.setup.slurm_user_id;
    if (!loaded.enforceable) service_.reject_configuration();
  }

  Result<void> run() {
    if (!io::has_inherited()) FLURM_TRY_VOID(daemon::wait_for("munged", [this] { return authenticator_->reach(); }));
    rpc::ServerOptions server;
    server.host = needs_.ports.front().host;
    server.port = port_;
    server.accept_replayed = accept_replayed_;
    server.forwarder = &forwarder_;
    server.page = [this](const std::string&) -> rpc::MakePage {
      return [problem = service_.faults().readiness().problem()](const http::Request& request) {
        return probe_page(request, problem);
      };
    };
    FLURM_TRY(server_, rpc::Server::listen(loop_, *authenticator_, server, [this](rpc::Request request) {
                return service_.handle(std::move(request));
              }));
    plugins_at_start_ = spank_plugins(node_.setup.settings);
    FLURM_TRY(node_.spank, spank_.start(spank_program(options_.supervisor_program), node_.setup.settings));
    spank_.watch(children_);
    const daemon::Signals signals(loop_, {.end = [this] { stop(); },
                                          .reread = [this] { reconfigure(); },
                                          .replace = [this] { io::spawn(upgrade(*this)); }});
    io::close_inherited();
    sack_server_ = daemon::serve_sack(loop_, *authenticator_, node_.users, "slurm");
    // The supervisors that a program before this one started are still children of this process.
    if (io::has_inherited())
      for (const int child : exec::own_children()) children_.watch(child, [](int, const rusage&) {});
    log(Level::info, "noded.started", {{"node", node_.setup.facts.node_name}, {"port", server_->port()}});
    node_.measure_energy();
    io::Timer energy(loop_, [this] { node_.energy.read(io::monotonic_ms()); });
    energy.start(exec::EnergyMeter::kPauseMaxMs, exec::EnergyMeter::kPauseMaxMs);
    const auto watch_descriptors = [this] { service_.faults().watch_descriptors([this] { return server_->connections(); }); };
    watch_descriptors();
    io::Timer descriptors(loop_, watch_descriptors);
    descriptors.start(kDescriptorCheckMs, kDescriptorCheckMs);
    node_.cgroups.configure();
    io::spawn(start(*this));
    tell_ready();
    loop_.run();
    if (!successor_) node_.cgroups.release();
    // What is still under way refers to this object: end the process with it rather than take it apart.
    log(Level::info, "noded.stopped", {{"node", node_.setup.facts.node_name}});
    return {};
  }

  /// What is to take this program's place when run() has returned.
  const std::optional<io::Successor>& successor() const { return successor_; }

 private:
  static io::Task<void> start(Service& self) {
    co_await self.service_.start();
    self.node_.limit_own_memory();
    self.memory_timer_.start(kOwnMemoryMs, kOwnMemoryMs);
  }

  static io::Task<Result<wire::NodeAddrs>> read_addresses(Service& self, std::string credential,
                                                          std::uint16_t version) {
    auto reading = io::on_worker(self.loop_, [&authenticator = *self.authenticator_, text = std::move(credential),
                                              version, signer = self.signer_] {
      return authenticator.read_addresses(text, version, signer);
    });
    co_return co_await reading;
  }

  NodeActions actions() {
    return {.reconfigure = [this] { reconfigure(); },
            .take_configuration = [this](const wire::ConfigResponse& files) { take(files); },
            .shut_down = [this] { stop(); }};
  }

  Result<rpc::Address> address_of(const std::string& name) const { return node_address(node_.setup.config, name); }

  void take(const wire::ConfigResponse& files) {
    if (configless_) {
      auto stored = store_configuration(files, node_.setup.settings.spool_directory);
      if (!stored) log(Level::error, "noded.config", {{"problem", stored.error().text}});
    }
    reconfigure();
  }

  void tell_ready() const {
    daemon::ready(fmt::format("serving node {} on port {}", node_.setup.facts.node_name, server_->port()));
  }

  void reconfigure() {
    daemon::notify_reloading();
    reloader_.reload();
    tell_ready();
  }

  /// On the reloader's thread. This object is never destroyed.
  std::function<void()> read_files() {
    std::vector<conf::Diagnostic> problems;
    auto loaded = std::make_shared<Result<LoadedNode>>(load_node(options_, problems));
    log_problems(problems);
    if (*loaded) daemon::reread_keys(*authenticator_);
    const auto plugins = *loaded ? spank_plugins((*loaded)->setup.settings) : std::vector<std::string>();
    return [this, loaded, plugins] { apply(std::move(*loaded), plugins); };
  }

  void configure_lookups() {
    node_.users.configure(node_.setup.config.group_time, daemon::lookup_timeout_ms(node_.setup.config.msg_timeout));
  }

  void apply(Result<LoadedNode> loaded, const std::vector<std::string>& plugins) {
    if (!loaded || !loaded->enforceable) {
      const Error& error = loaded ? loaded->enforceable.error() : loaded.error();
      log(Level::error, "noded.reconfigure_failed", {{"error", error.text}});
      // An outage of the name service would drain every node, and a node that was removed cannot be drained.
      if (error.code != Errc::communications_connection && error.code != Errc::invalid_node_name)
        service_.reject_configuration();
      return;
    }
    std::string outdated = conf::settings_needing_restart(config_at_start_, loaded->setup.config, conf::Reader::node);
    if (plugins != plugins_at_start_) {
      outdated += outdated.empty() ? "plugstack.conf" : ",plugstack.conf";
      node_.spank = {.prolog = !plugins.empty(), .epilog = !plugins.empty()};  // only loading them would tell
    }
    if (!outdated.empty()) log(Level::warn, "noded.restart_needed", {{"settings", outdated}});
    // Where jobs are kept cannot move under them.
    loaded->setup.settings.spool_directory = node_.setup.settings.spool_directory;
    node_.setup = std::move(loaded->setup);
    service_.gpus().reconfigured();
    signer_ = node_.setup.slurm_user_id;
    controller_.reset(node_.setup.config, node_.setup.slurm_user_id);
    configure_lookups();
    daemon::configure_communication(node_.setup.config);
    auth::require_body_hash_from(node_.setup.slurm_user_id);
    node_.measure_energy();
    node_.devices.update();
    needs_.level = daemon::level_of(node_.setup.config.slurmd_debug, manner_.verbose);
    needs_.log_file = node_.setup.settings.log_file;
    needs_.syslog_debug = node_.setup.config.slurmd_syslog_debug;
    needs_.time_format = node_.setup.config.log_fmt;
    daemon::open_log(manner_, needs_);
    set_debug_flags(node_.setup.config.debug_flags);
    choose_own_cpus(node_.setup);
    node_.cgroups.configure();
    if (memory_timer_.running()) node_.limit_own_memory();
    log(Level::info, "noded.reconfigured");
    service_.reconfigured();
  }

  void stop() {
    if (std::exchange(stopping_, true)) return;
    successor_ ? daemon::notify_reloading() : daemon::notify_stopping();
    service_.faults().readiness().stop();
    io::spawn(finish(*this));
  }
  /// Requests are served meanwhile.
  static io::Task<void> wait_until_idle(Service& self, std::uint64_t ms) {
    Activity& activity = self.node_.activity;
    if (activity.count() == 0) co_return;
    log(Level::info, "noded.waits_for_scripts", {{"count", activity.count()}, {"ms", ms}});
    (void)co_await activity.until_idle(io::Deadline::in_ms(ms));
  }
  static io::Task<void> finish(Service& self) {
    if (!self.successor_) {
      co_await wait_until_idle(self, kStopWaitMs);
    }
    const std::uint64_t drain_ms = self.successor_ ? kUpgradeDrainMs : kDrainMs;
    co_await self.server_->finish(drain_ms);
    auto launching = self.node_.activity.until_idle(io::Deadline::in_ms(drain_ms));  // what those requests began
    (void)co_await launching;
    co_await self.spank_.end(self.loop_, self.children_);
    self.loop_.stop();
  }

  /// The other program is tried first; jobs do not notice, for their supervisors have nothing to do with it.
  static io::Task<void> upgrade(Service& self) {
    if (self.stopping_ || std::exchange(self.trying_, true)) co_return;
    const std::string program = exec::own_program();
    std::vector<std::string> arguments = self.arguments_;
    arguments.insert(arguments.begin(), "-T");
    auto work = io::on_worker(self.loop_, [program, arguments, environment = exec::environment_and({})] {
      return exec::try_program(program, arguments, environment);
    });
    const Result<std::string> said = co_await work;
    if (!said || !said->starts_with("flurmnd version ")) {
      self.trying_ = false;
      log(Level::error, "noded.upgrade_refused", {{"program", program}, {"error", said ? *said : said.error().text}});
      co_return;
    }
    co_await wait_until_idle(self, kUpgradeWaitMs);
    if (self.stopping_) co_return;
    log(Level::info, "noded.gives_place", {{"to", *said}});
    self.successor_ = io::Successor{program, std::move(self.arguments_), daemon::notify_variable()};
    self.successor_->argv.insert(self.successor_->argv.begin(), program);
    io::keep_listening();
    self.stop();
  }

  NodeOptions options_;
  daemon::Manner manner_;
  daemon::Needs needs_;
  std::vector<std::string> arguments_;
  bool configless_;
  io::Loop loop_;
  std::unique_ptr<const auth::Authenticator> authenticator_;
  io::ChildWatch children_;
  SpareSupervisors spares_{loop_};
  rpc::Client client_;
  RpcClients clients_;
  RpcNodes nodes_;
  ControllerClient controller_;
  std::uint32_t signer_ = 0;
  NodeCredentials credentials_;
  std::uint16_t port_;
  bool accept_replayed_;
  NodeContext node_;
  const conf::Config config_at_start_ = node_.setup.config;
  std::vector<std::string> plugins_at_start_;
  rpc::Forwarder forwarder_;
  NodeService service_;
  std::unique_ptr<rpc::Server> server_;
  std::unique_ptr<daemon::SackServer> sack_server_;  // users' programs get their credentials there
  SpankHost spank_;
  daemon::Reloader reloader_{loop_, [this] { return read_files(); }};
  io::Timer memory_timer_{loop_, [this] { node_.limit_own_memory(); }};
  std::optional<io::Successor> successor_;
  bool stopping_ = false, trying_ = false;
};

io::Task<void> fetch_into(io::Loop& loop, rpc::Client& client, std::string servers,
                          Result<wire::ConfigResponse>& result) {
  result = co_await fetch_configuration(client, std::move(servers));
  loop.stop();
}

/// Configless: asks for the files and stores them; returns the path of slurm.conf.
Result<std::string> fetch_and_store(const ServiceOptions& options) {
  Result<wire::ConfigResponse> files = fail(Errc::communications_connection);
  {
    io::Loop loop;
    const auto authenticator = daemon::make_authenticator({.type = daemon::guess_auth_type(options.conf_file),
                                                           .info = conf::OptionList<conf::AuthOptions>(options.auth_info),
                                                           .conf_file = options.conf_file,
                                                           .slurm_user = std::nullopt},
                                                          nullptr);
    FLURM_TRY_VOID(authenticator->reach());
    rpc::Client client(loop, *authenticator);
    io::spawn(fetch_into(loop, client, options.conf_server, files));
    loop.run();
  }
  if (!files)
    return fail(files.error().code, "cannot fetch the configuration from {}: {}", options.conf_server,
                files.error().text);
  const conf::NodeDef self{.name = options.node_name.empty() ? short_host_name() : options.node_name,
                           .hostname = short_host_name()};
  return store_configuration(*files, conf::expand_node_path(files->slurmd_spooldir, self));
}

/// Where Slurm's commands look when they have no SLURM_CONF, as in a login shell.
void link_configuration(const std::string& conf_file) {
  constexpr const char* kLink = "/run/slurm/conf";
  (void)daemon::make_folder("/run/slurm", auth::this_user());
  unlink(kLink);
  if (symlink(conf_file.substr(0, conf_file.rfind('/')).c_str(), kLink) != 0)
    log(Level::warn, "noded.conf_not_linked", {{"link", kLink}, {"error", std::strerror(errno)}});
}

NodeOptions node_options(const ServiceOptions& options) {
  return {.conf_file = options.conf_file,
          .node_name = options.node_name,
          .log_file = options.manner.log_file,
          .supervisor_program = options.supervisor_program,
          .dynamic = options.dynamic,
          .dynamic_conf = options.dynamic_conf,
          .instance = options.instance,
          .booted = options.booted,
          .parameters = options.parameters};
}

}  // namespace

Result<std::string> print_hardware(const std::string& parameters) {
  FLURM_TRY(const Hardware hardware, detect_own_hardware(conf::OptionList<conf::NodeOptions>(parameters)));
  std::string text = describe(short_host_name(), hardware, uptime_s());
  std::vector<conf::Diagnostic> ignored;
  const DetectedGpus detected = detect_gpus("full", exec::DeviceRequest().timeout_s, {ignored, ""});
  if (const std::string gres = gres_of_gpus(detected); !gres.empty())
    text.insert(text.find('\n'), fmt::format(" Gres={0}\nFound {0} with Autodetect={1}", gres, detected.driver));
  return text;
}

Result<std::string> check_service(const ServiceOptions& options) {
  NodeOptions node = node_options(options);
  // A configless daemon that is about to upgrade has set the variable to the files that it has fetched.
  if (!options.conf_server.empty()) node.conf_file = daemon::slurm_conf_from_environment();
  if (!node.conf_file.empty()) {
    std::vector<conf::Diagnostic> problems;
    FLURM_TRY(const LoadedNode loaded, load_node(node, problems));
    FLURM_TRY_VOID(loaded.enforceable);
    const NodeSetup& setup = loaded.setup;
    FLURM_TRY_VOID(
        path_check::require_safe_paths(configured_paths(setup.config, node.conf_file, setup.settings), setup.trusted));
    FLURM_TRY_VOID(require_supported_steps(setup.settings.spool_directory, false));
    FLURM_TRY_VOID(require_known_numbering(setup.settings.spool_directory));
  }
  FLURM_TRY_VOID(try_step_daemon(options.supervisor_program));
  return "flurmnd version " FLURM_VERSION "\n";
}

Result<std::string> print_gres(const ServiceOptions& options) {
  std::vector<conf::Diagnostic> problems;
  const auto node = load_node(node_options(options), problems);
  for (const conf::Diagnostic& each : problems) std::fprintf(stderr, "flurmnd: %s\n", to_string(each).c_str());
  if (!node) return std::unexpected(node.error());
  const NodeSetup& setup = node->setup;
  if (!setup.gres_source) return describe(setup.gres, setup.hardware.cpus);
  const DetectedGpus gpus = with_numbering(setup.gres_source->detected, load_numbering(setup.settings.spool_directory));
  FLURM_TRY(const ResolvedGres resolved, resolve_gres(*setup.gres_source, setup, gpus, problems));
  return describe(resolved.resources, setup.hardware.cpus);
}

Result<void> run_service(ServiceOptions options) {
  io::take_inherited();
  log_open("flurmnd", "", daemon::level_of(conf::kLogInfo, options.manner.verbose));
  NodeOptions node = node_options(options);
  if (!options.conf_server.empty())
    FLURM_TRY_VOID(daemon::wait_first(options.manner, "the configuration", [&]() -> Result<void> {
      FLURM_TRY(node.conf_file, fetch_and_store(options));
      return {};
    }));
  setenv("SLURM_CONF", node.conf_file.c_str(), 1);
  if (options.future_feature) {
    Result<std::string> name = fail(Errc::einval);
    FLURM_TRY_VOID(daemon::wait_first(options.manner, "a node name", [&]() -> Result<void> {
      name = ask_for_future_node(node.conf_file, *options.future_feature);
      if (!name && name.error().code != Errc::invalid_node_name && name.error().code != Errc::einval)
        return fail(name.error());
      return {};
    }));
    FLURM_TRY(node.node_name, name);
    options.arguments.insert(options.arguments.end(), {"-N", node.node_name});
  }
  Result<LoadedNode> loaded = fail(Errc::einval);
  std::vector<conf::Diagnostic> problems;
  FLURM_TRY_VOID(daemon::wait_first(options.manner, "the name service", [&]() -> Result<void> {
    problems.clear();
    loaded = load_node(node, problems);
    log_problems(problems);
    if (!loaded && loaded.error().code == Errc::communications_connection) return fail(loaded.error());
    return {};
  }));
  if (!loaded) return fail(loaded.error());
  const NodeSetup& setup = loaded->setup;
  // Running jobs would be lost after SlurmdTimeout, so for them the daemon starts, and drains the node.
  if (!loaded->enforceable && !io::has_inherited() && !has_jobs(setup)) return fail(loaded->enforceable.error());
  daemon::configure_communication(setup.config);
  auth::require_body_hash_from(setup.slurm_user_id);
  FLURM_TRY(const std::string host, setup.config.comm_params.no_in_addr_any ? daemon::host_address() : "");
  daemon::Needs needs{.program = "flurmnd",
                      .user = auth::this_user(),
                      .ports = {{host, loaded->node.port}},
                      .log_file = setup.settings.log_file,
                      .level = daemon::level_of(setup.config.slurmd_debug, options.manner.verbose),
                      .pid_file = conf::expand_node_path(setup.config.slurmd_pidfile, loaded->node),
                      .folders = {{setup.settings.spool_directory, "SlurmdSpoolDir"}},
                      .syslog_debug = setup.config.slurmd_syslog_debug,
                      .time_format = setup.config.log_fmt};
  std::ranges::move(daemon::sack_folders(setup.config.authtype, setup.config.authinfo, "slurm"),
                    std::back_inserter(needs.folders));
  if (options.booted && !io::has_inherited())
    stop_predecessor(needs.pid_file, setup.settings.spool_directory + kSpoolLock);
  if (!io::has_inherited())
    FLURM_TRY_VOID(daemon::check_port(host, loaded->node.port));  // that says more than the lock
  FLURM_TRY(const exec::Fd lock, lock_spool(setup.settings.spool_directory));
  // A controller would requeue a job that the node does not list, and it would then run twice.
  FLURM_TRY_VOID(require_supported_steps(setup.settings.spool_directory, true));
  FLURM_TRY_VOID(require_known_numbering(setup.settings.spool_directory));
  if (options.clean_start)
    for (const char* name : {"ended_jobs", "cred_state", UsedCredentials::kFile})
      unlink((setup.settings.spool_directory + "/" + name).c_str());
  FLURM_TRY_VOID(daemon::begin(options.manner, needs));
  if (!needs.log_file.empty()) log_problems(problems);  // so far only on standard error
  set_debug_flags(setup.config.debug_flags);
  choose_own_cpus(setup);
  if (!options.conf_server.empty() && !setup.shares_machine) link_configuration(node.conf_file);
  if (options.locks_memory && mlockall(MCL_CURRENT | MCL_FUTURE) != 0)
    log(Level::warn, "noded.not_locked", {{"error", std::strerror(errno)}});
  // Left alone at the end: coroutines under way refer to it.
  static auto* const service = new Service(node, options, needs, std::move(*loaded));
  auto result = service->run();
  if (result && service->successor()) {
    const Error error = io::run_successor(*service->successor());
    log(Level::error, "noded.upgrade_failed", {{"error", error.text}});
    io::Successor itself = *service->successor();
    itself.program = "/proc/self/exe";
    result = fail(io::run_successor(itself));
  }
  daemon::end(needs);
  return result;
}

}  // namespace flurm::noded
