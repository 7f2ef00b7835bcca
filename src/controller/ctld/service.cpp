// ctld/service.cpp — see service.hpp.
#include "ctld/service.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <optional>

#include "base/hidden_details.hpp"
#include "base/json_text.hpp"
#include "base/numbers.hpp"
#include "conf/flurm_conf.hpp"
#include "config_loader/enforcement.hpp"
#include "config_loader/lua_check.hpp"
#include "ctld/config_files.hpp"
#include "ctld/config_orders.hpp"
#include "ctld/control.hpp"
#include "ctld/control_audit.hpp"
#include "ctld/core.hpp"
#include "ctld/crash_recovery.hpp"
#include "ctld/federation_routes.hpp"
#include "ctld/health_monitor.hpp"
#include "ctld/migration.hpp"
#include "ctld/orders.hpp"
#include "ctld/permission_monitor.hpp"
#include "ctld/probes.hpp"
#include "ctld/watchdog.hpp"
#include "daemon/authentication.hpp"
#include "daemon/begin.hpp"
#include "daemon/communication.hpp"
#include "daemon/file_system_probe.hpp"
#include "daemon/notify.hpp"
#include "daemon/port.hpp"
#include "daemon/signals.hpp"
#include "exec/fd.hpp"
#include "exec/program.hpp"
#include "http/server.hpp"
#include "http_api/api.hpp"
#include "http_api/viewer.hpp"
#include "io/clock.hpp"
#include "io/successor.hpp"
#include "io/timer.hpp"
#include "io/worker.hpp"
#include "migrate/empty_start.hpp"
#include "migrate/offline.hpp"
#include "replica/restore.hpp"
#include "replica/shared_options.hpp"
#include "replicated_log/directory.hpp"
#include "replicated_log/shared_directory.hpp"
#include "state/format.hpp"
#include "transport/members.hpp"

namespace flurm::ctld {
namespace {

/// An upgrade: for its order to be answered, for requests under way, and for clients that wait for the new program.
constexpr std::uint64_t kAnswerFirstMs = 10, kUpgradePatienceMs = 5'000, kInheritedMs = 8'000;
/// A long log takes its time to read; and one controller of several has begun when it only lacks the others.
constexpr unsigned kReadingS = 600;
constexpr std::uint64_t kAloneMs = 5'000;
/// How long a controller that may only join an existing cluster looks for one.
constexpr std::uint64_t kFindClusterMs = 5'000;
/// What `flurmctld -T` says of itself, and what an older or newer one may say.
std::string own_facts() { return fmt::format("flurmctld version {} newest-format {}", FLURM_VERSION, state::kFormat); }
struct ProgramFacts {
  std::string version;
  unsigned newest_format = 0;
};
Result<ProgramFacts> read_facts(const std::string& line) {
  char version[64] = "";
  unsigned newest = 0;
  if (std::sscanf(line.c_str(), "flurmctld version %63s newest-format %u", version, &newest) != 2)
    return fail(Errc::einval, "the binary is not a flurmctld: unexpected output '{}' for -T", line);
  return ProgramFacts{version, newest};
}

/// A backup of a large state takes its time.
constexpr std::uint64_t kOrderMs = 60'000;
constexpr std::size_t kBackupMax = std::size_t{8} << 30;

/// `joins`: it is going to meet the other controllers, which a restore does not.
Result<conf::FlurmConf> load_flurm_conf(const std::string& config_file, LoadedConfig& loaded, bool joins) {
  std::vector<conf::Diagnostic> diagnostics;
  auto conf = site::load_flurm_conf(std::filesystem::path(config_file).parent_path() / "flurm.conf", diagnostics);
  unsetenv("FLURM_COOKIE");  // not for the programs that we start
  const std::size_t of_file = diagnostics.size();
  if (conf && joins) site::check_controllers(*loaded.config, *conf, {diagnostics, config_file, 0});
  if (conf && !conf::has_errors(diagnostics)) {  // those of the file are logged with those of slurm.conf
    const auto others = diagnostics.begin() + static_cast<std::ptrdiff_t>(of_file);
    loaded.diagnostics.insert(loaded.diagnostics.end(), diagnostics.begin(), others);
    log_diagnostics({others, diagnostics.end()});
    return conf;
  }
  log_diagnostics(diagnostics);
  return conf ? fail(Errc::einval, "{}", conf::first_error(diagnostics, 0)) : conf;
}

std::string host_name() {
  char name[256] = "";
  gethostname(name, sizeof name - 1);
  return name;
}
std::string short_host_name() { return host_name().substr(0, host_name().find('.')); }

/// What a successor, which begins as SlurmUser, could not find by itself. Else it reads it anew.
std::string secret_to_pass_on(const conf::FlurmConf& conf) {
  const bool finds_it = !conf.cookie_file.empty() && access(conf.cookie_file.c_str(), R_OK) == 0;
  return finds_it ? "" : conf.cookie;
}

void take_log_settings(daemon::Needs& needs, const conf::Config& config, bool beside_slurm) {
  needs.syslog_debug = config.slurmctld_syslog_debug;
  needs.time_format = config.log_fmt;
  // A running slurmctld may have that file.
  needs.schedule_log_file = config.sched_logfile + (beside_slurm && !config.sched_logfile.empty() ? ".flurm" : "");
  needs.logs_schedule = config.sched_log_level > 0;
}

/// Mirrors whether StateSaveLocation has a migration's directory, for a start while that file system hangs.
std::string migration_marker(const std::string& data_dir) { return data_dir + "/migrated"; }

void note_migration(const std::string& data_dir, bool migrates) {
  if (migrates)
    std::ofstream(migration_marker(data_dir)).close();
  else
    unlink(migration_marker(data_dir).c_str());
}

/// The process around the controller: signals, files, the port for administrators.
class Service {
 public:
  Service(Setup setup, const ServiceOptions& options, daemon::Needs needs, bool reads_shared)
      : options_(options),
        needs_(std::move(needs)),
        http_port_(setup.flurm_conf.http_port),
        metrics_port_(setup.flurm_conf.metrics_port_in_use()),
        http_address_(setup.flurm_conf.http_address.empty() ? setup.membership.rpc_host : setup.flurm_conf.http_address),
        data_dir_(setup.flurm_conf.ra_data_dir),
        reads_shared_(reads_shared),
        cookie_(secret_to_pass_on(setup.flurm_conf)),
        core_(loop_, std::move(setup), [this](Result<void> result) { end(std::move(result)); }),
        control_(loop_, core_.authenticator(), core_.controller().slurm_user) {
    core_.on_reread([this](const conf::Config& config) {
      daemon::configure_communication(config);
      needs_.level = daemon::level_of(config.slurmctld_debug, options_.manner.verbose);
      if (!config.slurmctld_logfile.empty() && !core_.began_migrating()) needs_.log_file = config.slurmctld_logfile;
      take_log_settings(needs_, config, core_.began_migrating());
      daemon::open_log(options_.manner, needs_);
    });
    if (http_port_ != 0)
      core_.on_api([this](http::Request head, std::string peer) {
        return answer_on_slurms_port(std::move(head), std::move(peer));
      });
    audit_commands(control_, core_);
    add_orders(control_, core_);
    add_config_orders(control_, core_);
    add_federation_routes(control_, core_);
    control_.on("/api/upgrade", [this](std::uint32_t, Arguments arguments) { return upgrade(std::move(arguments)); });
  }

  Result<void> run() {
    if (!io::has_inherited()) FLURM_TRY_VOID(daemon::wait_for("munged", [this] { return core_.authenticator().reach(); }));
    io::spawn(start());
    loop_.run();
    return std::move(result_);
  }

  /// What is to take this program's place when run() has returned.
  const std::optional<io::Successor>& successor() const { return successor_; }

 private:
  io::Task<> start() {
    Result<void> started = co_await start_steps();
    if (!started) {
      co_await core_.close();
      end(std::move(started));
    }
  }

  void end(Result<void> result) {
    result_ = std::move(result);
    if (watchdog_) watchdog_->release_ports();
    http_.reset();
    monitoring_.reset();
    api_.stop();
    loop_.stop();
  }

  Result<void> clear_state() {
    const std::size_t controllers = core_.membership().members.size();
    if (controllers > 1 && !replog::directory_owner(data_dir_)) return forget_cluster();
    if (controllers > 1)
      return fail(Errc::einval, "-c would clear only one of {} controllers: stop them all, and remove {} on each",
                  controllers, data_dir_);
    // What is in it: the folder itself may stand in one of root's.
    std::error_code error;
    for (std::filesystem::directory_iterator at(data_dir_, error), end; !error && at != end; at.increment(error)) {
      std::filesystem::remove_all(at->path(), error);
      if (error) break;
    }
    if (error) return fail(Errc::io, "cannot clear {}: {}", data_dir_, error.message());
    return forget_cluster();
  }

  Result<void> forget_cluster() {
    return reads_shared_ ? replog::forget_cluster(core_.controller().config->state_save_location) : Result<void>{};
  }

  /// Before the data directory is touched, because its age counts.
  Result<void> check_slurms_jobs() {
    if (options_.clear_state || core_.began_migrating() || !reads_shared_) return {};
    const std::string& path = core_.controller().config->state_save_location;
    std::vector<std::string> logs{data_dir_};
    if (const std::string copy = shared_options(path, data_dir_, core_.membership()).own_copy; !copy.empty())
      logs.push_back(path + "/" + copy);
    return migrate::check_slurms_jobs(path, logs);
  }

  /// Refuses to start a cluster over Slurm's unfinished jobs. Joining is safe: Slurm's files are stale then.
  io::Task<Result<void>> protect_slurm_jobs(Result<void> allowed) {
    if (allowed) co_return allowed;
    auto searching = core_.membership_tracker().find_existing_cluster(kFindClusterMs);
    if (const bool found = co_await searching; found) co_return Result<void>{};
    allowed.error().text += " on every controller. To join an existing FLURM cluster, start its controllers first";
    co_return allowed;
  }

  io::Task<Result<void>> start_steps() {
    if (options_.clear_state)
      if (Result<void> cleared = clear_state(); !cleared) co_return cleared;
    // While Slurm has the cluster, a migration begins with an empty state, whatever an earlier one has left.
    if (core_.began_migrating() && !replog::directory_owner(data_dir_) && reads_shared_ &&
        !migrate::StateFolder(core_.controller().config->state_save_location).is_fenced())
      if (Result<void> forgotten = forget_cluster(); !forgotten) co_return forgotten;
    Result<void> spares_slurm = check_slurms_jobs();
    if (!spares_slurm && core_.membership().members.size() == 1) co_return spares_slurm;
    daemon::notify_waiting("reading the Raft log", kReadingS);
    if (Result<void> opened = core_.open(reads_shared_ && spares_slurm); !opened) co_return opened;
    auto checking = protect_slurm_jobs(std::move(spares_slurm));
    if (Result<void> allowed = co_await checking; !allowed) co_return allowed;
    add_cluster_orders(control_, core_.cluster_orders());
    crash_recovery_.emplace(core_, control_, data_dir_);
    health_monitor_.emplace(core_);
    permission_monitor_.emplace(core_);
    listen_for_http();
    if (http_) api_.record_trends();
    start_probes(core_.controller());
    watchdog_.emplace(core_, std::vector{http_port_, metrics_port_});
    core_.on_closing_ports([this] { watchdog_->release_ports(); });
    signals_.emplace(loop_, daemon::Signals::Actions{.end = [this] { stop(); }, .reread = [this] { io::spawn(reconfigure()); }});
    lose_patience_.start(kInheritedMs);
    alone_.start(kAloneMs, kAloneMs);
    Result<void> started = co_await core_.start();
    alone_.stop();
    io::close_inherited();
    if (started) note_migration(data_dir_, core_.began_migrating());
    if (started && core_.port() != 0) tell_ready();
    if (rereads_later_) io::spawn(reconfigure());
    co_return started;
  }

  void tell_ready() {
    daemon::ready(fmt::format("serving cluster {} on port {}", core_.controller().config->cluster_name, core_.port()));
  }

  void tell_waiting() {
    if (core_.replicated_log().position().halted_at != 0)
      daemon::ready("halted after repeated crashes; see 'flurm health'");
    else if (core_.membership().members.size() > 1)
      daemon::ready("waiting for a quorum to elect a leader");
  }

  api::ProcessFacts facts() const {
    api::ProcessFacts all = core_.facts();
    all.problems = health_monitor_->problems();
    all.http_port = http_port_;
    return all;
  }

  void stop() {
    successor_.reset();
    daemon::notify_stopping();
    io::spawn(core_.stop());
  }

  /// How the cluster stands is told also while it has no leader. Without the port all else works.
  void listen_for_http() {
    const conf::WebOptions& web = core_.controller().web;
    const auto certificate =
        web.cert_file.empty() ? nullptr : std::make_shared<const http::Certificate>(loop_, web.cert_file, web.key_file);
    const auto listen = [&](std::uint16_t port, http::Handler handler) -> std::unique_ptr<http::Server> {
      if (port == 0) return nullptr;
      auto listening = http::Server::listen(
          loop_, {.host = http_address_, .port = port, .answer_ms = kOrderMs, .certificate = certificate}, std::move(handler));
      if (listening) return std::move(*listening);
      log(Level::warn, "http.off", {{"port", port}, {"error", listening.error().text}});
      return nullptr;
    };
    http_ = listen(http_port_, [this](http::Request request) { return answer_http(std::move(request)); });
    monitoring_ = listen(metrics_port_, [this](http::Request request) {
      return api_.answer(std::move(request), api::Api::Port::monitoring);
    });
  }

  template <class Told>
  static http::Response page(const Told& told, bool text) {
    return text ? http::Response{200, "text/plain", to_text(told)} : http::Response{200, "application/json", to_json(told)};
  }

  /// Scripts that watch a migration ask ShadowPort. Only on this machine: a site may have closed HttpPort to others.
  io::Task<rpc::WebPage> answer_on_slurms_port(http::Request request, std::string peer) {
    http::Response response = control_failed(403, "this port serves the API only to local clients; use HttpPort");
    if (const bool is_ipv6 = peer.starts_with("[::1]:"); is_ipv6 || peer.starts_with("127.")) {
      request.peer = is_ipv6 ? "::1" : peer.substr(0, peer.find(':'));
      response = co_await answer_http(std::move(request));
    }
    rpc::WebPage page{response.status, std::move(response.body), std::move(response.type)};
    co_return page;
  }

  /// A browser is sent to the same address with HTTPS.
  static http::Response refuse_plain_http(const http::Request& request) {
    const std::string_view host = api::header_of(request, "host");
    const auto is_allowed = [](unsigned char each) { return std::isalnum(each) != 0 || std::string_view(".-_:[]").contains(static_cast<char>(each)); };
    if (request.method == "GET" && request.path == "/" && !host.empty() && std::ranges::all_of(host, is_allowed))
      return {307, "text/plain", "this controller requires HTTPS\n", fmt::format("Location: https://{}/\r\n", host)};
    return control_failed(403, "this controller requires HTTPS; for the flurm command, set HttpTls=require in flurm.conf");
  }

  io::Task<http::Response> answer_http(http::Request request) {
    const conf::WebOptions& web = core_.controller().web;
    if (!request.is_encrypted && (web.requires_tls || (!web.cert_file.empty() && request.path == "/")))
      co_return refuse_plain_http(request);
    if (request.path.starts_with(kMigrationPaths)) {
      co_return co_await answer_migration(core_, std::move(request));
    }
    if (control_.knows(request.path) && (request.method == "POST" || !api::Api::knows(request.path))) {
      if (core_.is_withdrawn() && changes_cluster(request.path))
        co_return control_failed(kMisdirected, "this controller is out of service; use another controller");
      co_return co_await control_.answer(std::move(request));
    }
    const bool status_page = request.path == "/api/cluster/status";
    if (request.path == "/api/controller") {
      const bool is_reader = co_await api_.allows(request, Action::view_cluster);
      const bool with_process = is_reader || api::is_from_local_daemon_user(core_.controller(), request);
      co_return http::Response{200, "application/json", describe_self(with_process)};
    }
    if (!status_page && request.path != "/api/versions") {
      co_return co_await api_.answer(std::move(request), api::Api::Port::api);
    }
    if (request.method != "GET") co_return http::allowing("GET", {405, "text/plain", "method not allowed; use GET\n"});
    const auto format = request.query.find("format");
    const bool text = format != request.query.end() && format->second == "text";
    if (core_.membership_tracker().is_stranger())
      co_return control_failed(
          421, core_.membership_tracker().self().name + " is not a member of the cluster; use another controller");
    if (status_page) {
      ClusterStatus status = co_await core_.status();
      for (health::Problem& each : health_monitor_->problems()) status.problems.push_back(std::move(each.text));
      if (!status.drain.empty() || !status.problems.empty()) {
        auto admitting = api_.allows(request, Action::view_totals);
        if (!co_await admitting) {
          if (!status.drain.empty()) status.drain = fmt::format("{}; {}", state::Drain().text(), health::kHidden);
          if (!status.problems.empty()) status.problems = {std::string(health::kHidden)};
        }
      }
      co_return page(status, text);
    }
    auto asking = core_.formats().versions();
    co_return page(co_await asking, text);
  }

  /// Every release of `flurm upgrade` asks without a credential, so all fields exist for everybody.
  /// A hidden PID is null: a script may pass it to kill(), for which 0 and -1 mean groups of processes.
  std::string describe_self(bool with_process) {
    Json self = Json::object().set("name", core_.membership().own().name);
    self.set("pid", with_process ? std::optional(getpid()) : std::nullopt).set("version", std::string_view(FLURM_VERSION));
    self.set("program", with_process ? exec::own_program() : "flurmctld").set("started_us", started_us_);
    return self.set("serving", core_.port() != 0).text() + "\n";
  }

  /// Another program takes this one's place: it is tried first, and takes over when this one has let go of everything.
  io::Task<http::Response> upgrade(Arguments arguments) {
    std::string program = arguments.text("program");
    if (program.empty()) program = exec::own_program();
    if (!program.starts_with('/')) co_return control_failed(400, "'program' must be an absolute path");
    if (successor_ || trying_) co_return control_failed(409, "an upgrade is already in progress");
    io::Successor successor{program, successor_arguments(program), {}};
    if (!cookie_.empty()) successor.environment.emplace_back("FLURM_COOKIE", cookie_);
    trying_ = true;
    auto work = io::on_worker(loop_, [program, environment = exec::environment_and(successor.environment),
                                      arguments = std::vector<std::string>{"-T", "-f", options_.config_file}] {
      return exec::try_program(program, arguments, environment);
    });
    const Result<std::string> said = co_await work;
    trying_ = false;
    const Result<ProgramFacts> facts = said ? read_facts(*said) : Result<ProgramFacts>(fail(said.error()));
    if (!facts) co_return control_failed(facts.error());
    if (const auto able = core_.formats().check_successor(program, facts->newest_format); !able)
      co_return control_failed(409, able.error().text);
    std::ranges::copy(daemon::notify_variable(), std::back_inserter(successor.environment));
    successor_ = std::move(successor);
    io::spawn(give_place());
    co_return control_done(fmt::format("upgrading to {}, version {}", program, facts->version));
  }

  io::Task<> give_place() {
    co_await io::sleep(loop_, kAnswerFirstMs);
    if (!successor_) co_return;  // it was told to end
    log(Level::info, "ctld.gives_place", {{"to", successor_->program}});
    daemon::notify_reloading();
    io::keep_listening();
    co_await core_.stop(kUpgradePatienceMs);
  }

  /// As this process was started, but never again with -c.
  std::vector<std::string> successor_arguments(const std::string& program) const {
    std::vector<std::string> out{program, "-f", options_.config_file};
    std::ranges::copy(options_.manner.arguments(), std::back_inserter(out));
    return out;
  }

  io::Task<> reconfigure() {
    rereads_later_ = core_.port() == 0;
    if (rereads_later_) co_return;
    daemon::notify_reloading();
    auto work = core_.reconfigure({.via = "signal", .request = "SIGHUP", .privileged = true});
    const Result<void> done = co_await work;
    if (!done && done.error().code != Errc::need_restart)
      log(Level::error, "ctld.reconfigure_failed", {{"error", done.error().text}});
    tell_ready();
  }

  ServiceOptions options_;
  daemon::Needs needs_;
  std::uint16_t http_port_, metrics_port_;
  std::string http_address_;
  std::string data_dir_;
  bool reads_shared_;  // StateSaveLocation exists and responds
  std::string cookie_;
  io::Loop loop_;
  Core core_;
  Control control_;
  std::optional<CrashRecovery> crash_recovery_;
  std::optional<HealthMonitor> health_monitor_;
  std::optional<Watchdog> watchdog_;
  std::optional<PermissionMonitor> permission_monitor_;
  api::Api api_{core_.controller(), [this] { return facts(); }};
  std::unique_ptr<http::Server> http_, monitoring_;
  std::optional<daemon::Signals> signals_;
  // Clients that wait in the queues of sockets that nobody serves should try another controller.
  io::Timer lose_patience_{loop_, [] { io::close_inherited(); }};
  io::Timer alone_{loop_, [this] { tell_waiting(); }};
  Result<void> result_;
  std::int64_t started_us_ = io::now_us();
  std::optional<io::Successor> successor_;
  bool trying_ = false;
  bool rereads_later_ = false;  // SIGHUP came before there was anything to configure
};

/// What is known before anything is touched.
struct Plan {
  LoadedConfig loaded;
  conf::FlurmConf flurm_conf;
  Membership membership;
  auth::User slurm_user, node_user;
  bool migrates = false;
  bool skips_state_save_location = false;  ///< it hangs, and this controller can start without it
};

/// A controller without a log has to wait: StateSaveLocation may hold that log, or Slurm's jobs.
bool skips_state_save_location(const ServiceOptions& options, const Plan& plan) {
  const std::string& path = plan.loaded.config->state_save_location;
  if (daemon::file_system_responds(path)) return false;
  const std::string& data_dir = plan.flurm_conf.ra_data_dir;
  const bool skips = !options.shadow && !options.checks_migration && daemon::file_system_responds(data_dir) &&
                     replog::directory_owner(data_dir);
  log(Level::warn, "ctld.state_save_location_hangs",
      {{"path", path}, {"effect", skips ? "starting without it" : "the start is delayed until it responds"}});
  return skips;
}

/// False for the commands that run no jobs, and that a site may need in order to get out of trouble.
bool enforces_rules(const ServiceOptions& options) {
  return options.restore_file.empty() && !options.roll_back && !options.checks_migration;
}

Result<Plan> read_configuration(const ServiceOptions& options, site::Occasion occasion) {
  Plan plan;
  FLURM_TRY(plan.loaded, load_config(options.config_file));
  if (!plan.loaded.config) {
    log_diagnostics(plan.loaded.diagnostics);
    return fail(Errc::einval, "{} has errors: {}", options.config_file, conf::first_error(plan.loaded.diagnostics, 0));
  }
  const conf::Config& config = *plan.loaded.config;
  if (const auto topologies = read_topologies(config, plan.loaded.files); !topologies)
    return std::unexpected(topologies.error());
  FLURM_TRY(plan.flurm_conf,
            load_flurm_conf(options.config_file, plan.loaded, options.restore_file.empty() && !options.roll_back));
  plan.loaded.texts.lua_version = site::with_lua_version({}, config.plugindir).version;
  plan.flurm_conf.lua = site::with_lua_version(plan.flurm_conf.lua, config.plugindir);
  const Result<void> enforceable = site::check_rules(plan.loaded, plan.flurm_conf, occasion);
  if (!options.checks_migration) log_diagnostics(plan.loaded.diagnostics);
  if (!enforceable && enforces_rules(options)) return fail(enforceable.error());
  FLURM_TRY(plan.membership, membership(config, plan.flurm_conf, host_name()));
  daemon::configure_communication(config);
  if (config.comm_params.no_ctld_in_addr_any && plan.membership.rpc_host.empty()) {
    FLURM_TRY(plan.membership.rpc_host, daemon::host_address());
  }
  plan.skips_state_save_location = skips_state_save_location(options, plan);
  const std::string marker = plan.skips_state_save_location
                                 ? migration_marker(plan.flurm_conf.ra_data_dir)
                                 : migrate::StateFolder(config.state_save_location).own_folder();
  plan.migrates = options.shadow || options.checks_migration || access(marker.c_str(), F_OK) == 0;
  return plan;
}

/// Whom the configuration names. Errors: user_id_missing, io (the name service does not answer).
Result<void> find_users(Plan& plan) {
  FLURM_TRY(plan.slurm_user, auth::find_user(plan.loaded.config->slurm_user_name));
  FLURM_TRY(plan.node_user, auth::find_user(plan.loaded.config->slurmd_user_name));
  return {};
}

/// Slurm's own unit starts its controller as SlurmUser, who cannot make a folder in /var/lib: StateSaveLocation is his. Several
/// controllers may share that one, so each has a part of its own. Once there is a log in either place, that place stays.
std::string data_dir(const Plan& plan) {
  namespace fs = std::filesystem;
  const std::string& usual = plan.flurm_conf.ra_data_dir;
  if (usual != conf::FlurmConf().ra_data_dir) return fs::absolute(usual);
  const std::string other = plan.loaded.config->state_save_location + "/flurm." + plan.membership.own().name;
  std::error_code error;
  const bool is_there = fs::symlink_status(usual, error).type() != fs::file_type::not_found;
  if (is_there && !fs::is_empty(usual, error)) return usual;
  if (replog::directory_owner(other)) return other;
  fs::path above = usual;
  while (!is_there && fs::symlink_status(above, error).type() == fs::file_type::not_found) above = above.parent_path();
  return access(above.c_str(), W_OK) == 0 || access(plan.loaded.config->state_save_location.c_str(), W_OK) != 0 ? usual : other;
}

bool is_missing(const std::string& path) { return access(path.c_str(), F_OK) != 0 && errno == ENOENT; }

/// What has to be there, and for whom, before the controller works.
daemon::Needs needs_of(const ServiceOptions& options, const Plan& plan) {
  const conf::Config& config = *plan.loaded.config;
  const std::string& log_dir = plan.flurm_conf.log_dir;
  daemon::Needs needs{.program = "flurmctld",
                      .user = plan.slurm_user,
                      .log_file = config.slurmctld_logfile.empty() && !log_dir.empty() ? log_dir + "/flurmctld.log"
                                                                                       : config.slurmctld_logfile,
                      .level = daemon::level_of(config.slurmctld_debug, options.manner.verbose),
                      .pid_file = config.slurmctld_pidfile,
                      .folders = {{plan.flurm_conf.ra_data_dir, "RaDataDir in flurm.conf", 0700}}};
  if (geteuid() == 0 && !plan.skips_state_save_location && is_missing(config.state_save_location))
    needs.folders.push_back({config.state_save_location, "StateSaveLocation", 0755});
  take_log_settings(needs, config, plan.migrates);
  for (std::uint32_t i = 0; i < config.slurmctld_port_count; ++i)
    needs.ports.push_back({plan.membership.rpc_host, static_cast<std::uint16_t>(config.slurmctld_port + i)});
  std::ranges::move(daemon::sack_folders(config.authtype, config.authinfo, "slurmctld"), std::back_inserter(needs.folders));
  if (plan.migrates) {  // port, pid file and log may be a running slurmctld's
    const auto beside = [](const std::string& path, const char* name) {
      return (std::filesystem::path(path) / ".." / name).lexically_normal().string();
    };
    needs.ports = {{plan.membership.rpc_host, plan.flurm_conf.shadow_port}};
    needs.pid_file = beside(plan.flurm_conf.ra_data_dir, "flurmctld.pid");
    if (!needs.log_file.empty()) needs.log_file = beside(needs.log_file, "flurmctld.log");
    if (!plan.skips_state_save_location)
      needs.folders.push_back(
          {migrate::StateFolder(config.state_save_location).own_folder(), "StateSaveLocation", 0700});
  }
  return needs;
}

/// 0 if the option was not given.
template <class Number>
Result<Number> positive_option(std::string_view name, const std::string& text) {
  const Number number = as_number<Number>(text).value_or(0);
  if (!text.empty() && number == 0) return fail(Errc::einval, "{}: '{}' is not a positive number", name, text);
  return number;
}

Result<void> roll_back(const ServiceOptions& options, const Plan& plan) {
  migrate::OfflineRollback rollback{.data_dir = plan.flurm_conf.ra_data_dir, .release = *options.roll_back};
  FLURM_TRY(rollback.last_index, positive_option<std::uint64_t>("--index", options.last_index));
  for (const cluster::Member& member : plan.membership.members) rollback.controllers.push_back(member.name);
  FLURM_TRY_VOID(daemon::become(needs_of(options, plan)));
  FLURM_TRY(const std::string done, migrate::roll_back_offline(rollback, *plan.loaded.config));
  std::printf("%s\n", done.c_str());
  return {};
}

/// Root reads the backup, and SlurmUser writes the data directory.
Result<void> restore(const ServiceOptions& options, const Plan& plan) {
  daemon::Needs needs = needs_of(options, plan);
  needs.folders.resize(1);  // RaDataDir
  if (geteuid() != 0 && geteuid() != needs.user.uid)
    return fail(Errc::eperm, "SlurmUser={}, but this process runs as user {}: restore as root or as SlurmUser",
                needs.user.name, geteuid());
  FLURM_TRY(const std::string backup, exec::read_file(options.restore_file, kBackupMax));
  RestoreRequest request{.holds = options.holds, .dry_run = true};
  FLURM_TRY(request.next_job_id, positive_option<std::uint32_t>("--next-job-id", options.next_job_id));
  const auto attempt = [&] {
    return restore_backup(backup, *plan.loaded.config, plan.flurm_conf, plan.membership, request);
  };
  FLURM_TRY(std::string restored, attempt());  // a backup that is refused leaves no directory
  if (!options.dry_run) {
    FLURM_TRY_VOID(daemon::become_with_folders(needs));
    request.dry_run = false;
    FLURM_TRY(restored, attempt());
  }
  std::printf("%s\n", restored.c_str());
  return {};
}

/// Returns only when neither the successor nor this program again could be run.
Error give_way_to(io::Successor successor) {
  Error error = io::run_successor(successor);
  log(Level::error, "ctld.upgrade_failed", {{"error", error.text}});
  successor.program = "/proc/self/exe";
  (void)io::run_successor(successor);
  return error;
}

}  // namespace

Result<std::string> check_service(const ServiceOptions& options) {
  FLURM_TRY(Plan plan, read_configuration(options, site::Occasion::change));
  FLURM_TRY_VOID(find_users(plan));
  FLURM_TRY_VOID(site::check_controller_paths(plan.loaded, plan.flurm_conf, plan.slurm_user));
  FLURM_TRY_VOID(check_running_format(data_dir(plan)));
  return own_facts();
}

Result<void> run_service(const ServiceOptions& options) {
  io::take_inherited();
  FLURM_TRY(Plan plan, read_configuration(options, site::Occasion::start));
  FLURM_TRY_VOID(daemon::wait_first(options.manner, "the name service", [&] { return find_users(plan); }));
  if (enforces_rules(options))
    FLURM_TRY_VOID(site::check_controller_paths(plan.loaded, plan.flurm_conf, plan.slurm_user));
  plan.flurm_conf.ra_data_dir = data_dir(plan);
  if (!options.restore_file.empty()) return restore(options, plan);
  if (options.dry_run || !options.holds || !options.next_job_id.empty())
    return fail(Errc::einval, "--dry-run, --no-hold and --next-job-id need -R FILE");
  if (options.roll_back) return roll_back(options, plan);
  if (!options.last_index.empty()) return fail(Errc::einval, "--index needs --roll-back");
  const daemon::Needs needs = needs_of(options, plan);
  Setup setup{.config_file = options.config_file, .loaded = std::move(plan.loaded), .flurm_conf = std::move(plan.flurm_conf),
              .membership = std::move(plan.membership), .slurm_user = plan.slurm_user.uid, .node_user = plan.node_user.uid,
              .node_group = plan.node_user.gid,
              .host = short_host_name(), .migrates = plan.migrates};
  setup.keeps_updates = options.keeps_updates;
  setup.clears_state = options.clear_state;
  setup.is_upgraded = io::has_inherited();
  if (options.checks_migration) {
    FLURM_TRY_VOID(daemon::become(needs));
    return print_migration_check(setup);
  }
  FLURM_TRY_VOID(daemon::begin(options.manner, needs));
  if (setup.migrates && !plan.skips_state_save_location) {  // as SlurmUser, because it removes a file
    Result<void> allowed =
        migrate::check_not_rolled_back(*setup.loaded.config, setup.membership.own().name, setup.flurm_conf.ra_data_dir);
    if (!allowed) {
      daemon::end(needs);
      return allowed;
    }
  }
  if (!needs.log_file.empty()) log_diagnostics(setup.loaded.diagnostics);  // so far only on standard error
  umask(0022);
  log(Level::info, "ctld.data_dir", {{"folder", setup.flurm_conf.ra_data_dir}});
  const bool reads_shared = !plan.skips_state_save_location && !is_missing(setup.loaded.config->state_save_location);
  // Left alone at the end: what still waits for the answer of a node refers to it.
  static auto* const service = new Service(std::move(setup), options, needs, reads_shared);
  Result<void> ended = service->run();
  if (ended && service->successor()) ended = fail(give_way_to(*service->successor()));
  daemon::end(needs);
  return ended;
}

}  // namespace flurm::ctld
