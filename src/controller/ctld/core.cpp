// ctld/core.cpp — see core.hpp.
#include "ctld/core.hpp"

#include <filesystem>
#include <functional>

#include "base/debug_flags.hpp"
#include "conf/lines.hpp"
#include "ctld/data_directory.hpp"
#include "ctld/rate_limited_calls.hpp"
#include "daemon/authentication.hpp"
#include "daemon/communication.hpp"
#include "exec/plugstack.hpp"
#include "handlers/admin/web_pages.hpp"
#include "handlers/request_table.hpp"
#include "handlers/submit/retry.hpp"
#include "http_api/mail_report.hpp"
#include "io/await.hpp"
#include "io/clock.hpp"
#include "io/file_access.hpp"
#include "io/random.hpp"
#include "io/timer.hpp"
#include "io/worker.hpp"
#include "leader/accounting/accounting_link.hpp"
#include "leader/accounting/books_loader.hpp"
#include "replica/shared_options.hpp"
#include "replicated_log/directory.hpp"
#include "state/rules.hpp"
#include "transport/bytes.hpp"

namespace flurm::ctld {
namespace {

constexpr std::uint64_t kRemovalMs = 10'000;  // how long a controller that has stopped serving waits for its removal

std::uint64_t random_session() {
  std::uint64_t session = 0;
  while (session == 0) session = cluster::get<std::uint64_t>(io::random_bytes(8), 0);
  return session;
}

daemon::AuthenticationSettings authentication_of(const Setup& setup) {
  return {.type = setup.loaded.config->authtype,
          .info = setup.loaded.config->authinfo,
          .cluster = setup.loaded.config->cluster_name,
          .conf_file = setup.config_file,
          .slurm_user = setup.slurm_user,
          .node_user = setup.node_user};
}

}  // namespace

std::unique_ptr<auth::Authenticator> make_authenticator(const Setup& setup, auth::Users& users) {
  return daemon::make_authenticator(authentication_of(setup), &users);
}

Core::Core(io::Loop& loop, Setup setup, OnEnd on_end)
    : loop_(loop),
      flurm_conf_(std::move(setup.flurm_conf)),
      membership_(std::move(setup.membership)),
      log_sizes_(std::move(setup.log)),
      log_wire_(setup.log_wire),
      clears_state_(setup.clears_state),
      on_end_(std::move(on_end)),
      authentication_settings_(authentication_of(setup)),
      authenticator_(make_authenticator(setup, users_)),
      replica_(loop_),
      client_(loop_, *authenticator_),
      controller_({.loop = loop_,
                   .replica = replica_,
                   .users = users_,
                   .hosts = hosts_,
                   .authenticator = *authenticator_,
                   .config = setup.loaded.config,
                   .slurm_user = setup.slurm_user,
                   .boot_time = io::now(),
                   .statistics = {}},
                  leader_, *this),
      leader_(controller_, client_, setup.node_user),
      host_files_(loop_, setup.config_file, std::move(setup.loaded), !setup.is_upgraded),
      config_in_force_(controller_, host_files_.at_start(), [this] { take_up_configuration(); }),
      reconfiguration_(controller_, host_files_, config_in_force_, setup.keeps_updates),
      migrates_(setup.migrates),
      removal_(loop_,
               [this] {
                 if (!stopping_)
                   end(fail(Errc::timed_out, "timed out waiting for the announced removal of this controller"));
               }),
      ready_(loop_) {
  controller_.config_file = setup.config_file;
  controller_.member_name = membership_.own().name;
  controller_.give_up = [this](Error why) { loop_.post([this, why] { end(fail(why)); }); };
  controller_.web = flurm_conf_.web;
  controller_.node_user = {.uid = setup.node_user, .gid = setup.node_group};
  controller_.check_retry = [this](std::shared_ptr<const model::Job> job) {
    return check_retry(controller_, std::move(job));
  };
  controller_.mail_report = std::bind_front(api::mail_report, std::cref(controller_));
  controller_.statistics.since = controller_.boot_time;
  const conf::CgroupConf* cgroup_conf = controller_.build_facts.cgroup_conf;
  controller_.build_facts = {.boot_time = controller_.boot_time,
                             .slurm_conf_path = setup.config_file,
                             .host = setup.host,
                             .slurm_user_id = setup.slurm_user,
                             .slurmd_user_id = setup.node_user,
                             .plugindir = exec::default_plugin_dir(),
                             .mail_prog = "/bin/mail"};
  controller_.build_facts.cgroup_conf = cgroup_conf;
  configure_lookups();
  leader_.configure();
}

void Core::shut_down(bool nodes_too) {
  stops_nodes_ |= nodes_too;
  if (nodes_too) leader_.tell_all_nodes(wire::MsgType::REQUEST_SHUTDOWN);
  io::spawn(stop());
}

void Core::end(Result<void> result) {
  if (on_end_) std::exchange(on_end_, nullptr)(std::move(result));
}

io::Task<> Core::close() {
  daemon_triggers_.reset();
  drift_watch_.stop();
  migration_.stop();
  if (availability_) availability_->stop();
  if (membership_tracker_) membership_tracker_->stop();
  if (tie_breaker_) tie_breaker_->stop();
  if (cluster_orders_) cluster_orders_->stop();
  if (leader_proxy_) leader_proxy_->stop();
  if (state_hash_check_) state_hash_check_->stop();
  sack_server_.reset();
  if (log_) {
    co_await log_->stop();
  }
  if (link_) {
    co_await link_->stop();
  }
  if (membership_tracker_) {
    co_await membership_tracker_->ended();
  }
  if (cluster_orders_) {
    co_await cluster_orders_->ended();
  }
  primary_programs_.set(false, *controller_.config);
  co_await primary_programs_.ended();
}

replog::RaftOptions Core::raft_options() {
  replog::RaftOptions raft = log_sizes_;
  raft.directory = flurm_conf_.ra_data_dir;
  raft.self = membership_.own().id;
  raft.members = log_members(membership_);
  raft.transport = link_.get();
  raft.snapshot_threshold = flurm_conf_.raft_snapshot_interval;
  // The log draws each timeout between this and twice as much.
  raft.election_timeout_ms = flurm_conf_.raft_election_timeout_ms;
  raft.heartbeat_ms = flurm_conf_.raft_heartbeat_interval_ms;
  raft.shared = shared_options(controller_.config->state_save_location, raft.directory, membership_);
  raft.shared.reaches_other = [this] { return std::ranges::any_of(link_->peers(), &cluster::Peer::connected); };
  raft.on_written = [this](std::uint64_t us) { write_us_.add(us); };
  return raft;
}

/// The controller link, whose members are known to each other by the ids that their logs have.
Result<void> Core::open_link() {
  if (membership_.members.size() % 2 == 0 && membership_.members.size() > 2)
    log(Level::warn, "cluster.even",
        {{"controllers", membership_.members.size()},
         {"effect", "one controller fewer would tolerate as many failures: use an odd number"}});
  if (membership_.members.size() == 1)
    if (const auto owner = replog::directory_owner(flurm_conf_.ra_data_dir)) membership_.members[0].id = *owner;
  link_ = cluster::Link::make(loop_, {.cluster_name = controller_.config->cluster_name,
                                      .self = membership_.own().id,
                                      .members = membership_.members,
                                      .secret = flurm_conf_.cookie,
                                      .voucher = cluster::Voucher(loop_, *authenticator_, controller_.slurm_user),
                                      .tls = static_cast<cluster::LinkTls>(flurm_conf_.link_tls),
                                      .version = FLURM_VERSION,
                                      .listen_host = membership_.link_host,
                                      .wire = log_wire_});
  host_files_.attach(*link_);
  reconfiguration_.attach(*link_);
  return link_->start();
}

Result<void> Core::open(bool reads_shared) {
  if (reads_shared) {
    FLURM_TRY(doubt_, check_data_directory(flurm_conf_.ra_data_dir, controller_.config->state_save_location, membership_));
  }
  if (Result<void> linked = open_link(); !linked) return linked;
  log_ = replog::make_raft_log(loop_, replica_, raft_options());
  membership_tracker_.emplace(loop_, *link_, *log_, membership_.members);
  leader_proxy_.emplace(loop_, *log_, replica_, LeaderProxy::Options{.self = link_->self(), .session = random_session()},
                      *link_);
  replica_.attach(*log_, *leader_proxy_);
  availability_.emplace(controller_, *link_, *log_, *membership_tracker_,
                        Availability::Listeners{.on_withdrawal_change = [this] { move_ports(); },
                                                .on_new_leader = [this](std::int64_t s) { leader_.elected(s); }});
  reach_check_.emplace(controller_, *link_, *log_, *availability_, leader_, client_);
  controller_.confirm_silence = [this](const ReachCheck::Nodes& nodes) { return reach_check_->confirm_silence(nodes); };
  check_state_hashes();
  follow_members();
  formats_.emplace(loop_, *link_, replica_, FLURM_VERSION, flurm_conf_.state_format);
  formats_->on_raised([this] { io::spawn(use_raised_format()); });
  answer_status(*link_, *log_, FLURM_VERSION);
  leader_proxy_->on_proposed([this] { leader_.schedule_soon(); });
  replica_.on_change([this] {
    if (follows_configuration_) config_in_force_.follow();
    follow_migration();
    leader_.look();
    failure_log_.state_changed();
    audit_log_.state_changed();
    look_ready();
  });
  log_->on_fatal([this](Error error) {
    error = with_advice(std::move(error));
    log(Level::fatal, "ctld.log_failed", {{"error", error.text}});
    end(std::unexpected(std::move(error)));
  });
  log_->on_leadership([this](bool leads) {
    log(Level::info, "ctld.leadership", {{"leads", leads ? "yes" : "no"}});
    ++leadership_epoch_;
    if (leads)
      io::spawn(lead());
    else
      follow();
  });
  return {};
}

Error Core::with_advice(Error error) const {
  return with_rebuild_advice(std::move(error), flurm_conf_.ra_data_dir, membership_);
}

io::Task<Result<void>> Core::start() {
  co_await reread_keys();
  if (stopping_) co_return Result<void>{};
  const std::string& directory = flurm_conf_.ra_data_dir;
  auto waiting = membership_tracker_->wait_to_begin(
      replog::directory_owner(directory) && !replog::directory_is_joining(directory), doubt_);
  if (const bool begins = co_await waiting; !begins) co_return Result<void>{};
  const Result<void> started = co_await log_->start();
  if (!started) co_return std::unexpected(with_advice(started.error()));
  if (stopping_) co_return Result<void>{};
  membership_tracker_->start();
  availability_->start();
  if (Result<void> noted = tie_breaker_->start(); !noted) co_return std::unexpected(with_advice(noted.error()));
  const Result<void> ready = co_await become_ready();
  if (stopping_ || leaving_) co_return Result<void>{};
  if (!ready) co_return ready;
  follows_configuration_ = true;
  config_in_force_.follow();
  if (log_->leader() != 0 && controller_.texts->texts != host_files_.at_start().texts.texts)
    std::ignore = co_await reconfiguration_.count_votes();  // or else later
  if (stopping_ || leaving_) co_return Result<void>{};
  drift_watch_.start(*log_);
  flurm::set_debug_flags(controller_.config->debug_flags);  // not earlier: the replay of the log is no news

  auto listening = rpc::Server::listen(loop_, *authenticator_, server_options(), [this](rpc::Request request) {
    const std::uint32_t uid = request.identity.uid;
    const bool is_daemon = controller_.is_slurm_user(uid) || uid == controller_.build_facts.slurmd_user_id;
    if (controller_.config->slurmctld_params.rl_enable && !is_daemon)
      return answer_within_rate_limit(rate_limiter_, controller_, router_, Call(std::move(request)));
    return router_.answer(Call(std::move(request)));
  });
  if (!listening) co_return std::unexpected(listening.error());
  server_ = std::move(*listening);
  port_ = server_->port();
  for (std::uint16_t i = 0; i < server_options().port_count; ++i) first_ports_.push_back(static_cast<std::uint16_t>(port_ + i));
  daemon_triggers_.emplace(controller_, *link_, *log_, membership_.members.front().id);
  move_ports();
  const auto state = replica_.snapshot();
  log(Level::info, "ctld.started",
      {{"cluster", state->settings.cluster_name},
       {"controller", membership_.own().name},
       {"port", port_},
       {"nodes", state->node_ids->size()},
       {"partitions", state->partitions.size()},
       {"jobs", state->jobs.size()},
       {"applied", log_->position().applied}});
  co_return Result<void>{};
}

io::Task<ClusterStatus> Core::status() {
  ClusterStatus status = co_await cluster_status(loop_, *link_, *log_, FLURM_VERSION);
  const auto state = replica_.snapshot();
  if (state->drain.on) status.drain = state->drain.text();
  if (leader_.accounting().configured())
    status.accounting =
        AccountingStatus{.waiting = state->reports.size(), .connected = leader_.accounting().connected()};
  co_return status;
}

rpc::Stats Core::all_requests() const {
  rpc::Stats all = requests_before_reset_;
  if (!server_) return all;
  const rpc::Stats& lately = server_->stats();
  for (const auto& [type, each] : lately.by_type) {
    all.by_type[type].count += each.count;
    all.by_type[type].time_us += each.time_us;
  }
  all.refused += lately.refused;
  all.evicted += lately.evicted;
  all.timed_out += lately.timed_out;
  return all;
}

void Core::reset_server_stats() {
  requests_before_reset_ = all_requests();
  server_->reset_stats();
}

api::ProcessFacts Core::facts() const {
  const replog::Position at = log_->position();
  const AccountingLink& accounting = leader_.accounting();
  api::ProcessFacts facts{.name = membership_.own().name,
                          .version = FLURM_VERSION,
                          .data_dir = flurm_conf_.ra_data_dir,
                          .started = controller_.boot_time,
                          .serves = server_ && !leaving_ && !stopping_ && !is_withdrawn(),
                          .leads = log_->leads(),
                          .controllers = link_->members().size(),
                          .term = at.term,
                          .applied = at.applied,
                          .snapshot = at.snapshot,
                          .commit_us = replica_.commit_us(),
                          .write_us = write_us_,
                          .statistics = controller_.statistics,
                          .requests = all_requests(),
                          .connections = server_ ? server_->connections() : 0,
                          .lacks_accounting = log_->leads() && accounting.configured() && !accounting.connected()};
  if (replica_.migration().revision != 0)
    facts.migration = {name_of(replica_.migration().mode), migration_.sight().differences.size(), router_.forwarded()};
  for (const cluster::Member& member : link_->members())
    if (member.id == log_->leader()) facts.leader = member.name;
  for (const cluster::Peer& peer : link_->peers())
    if (!peer.connected) facts.unreached.push_back(peer.member.name);
  return facts;
}

void Core::check_state_hashes() {
  std::vector<std::uint64_t> others;
  for (const cluster::Member& member : membership_.members)
    if (member.id != link_->self()) others.push_back(member.id);
  state_hash_check_.emplace(
      loop_, StateHashCheck::Options{.every = flurm_conf_.raft_snapshot_interval}, std::move(others),
      [this](std::uint64_t member, std::string body) {
        return link_->call(member, cluster::CallKind::state_hash, std::move(body), 5'000);
      },
      [this](Error error) {
        log(Level::fatal, "cluster.diverged", {{"error", error.text}});
        end(std::unexpected(std::move(error)));
      });
  link_->on_call(
      cluster::CallKind::state_hash,
      [this](std::uint64_t, std::string body) -> io::Task<Result<std::string>> { co_return state_hash_check_->answer(body); });
  replica_.on_applied([this](std::uint64_t index) {
    state_hash_check_->applied(index, replica_);
    if (follows_configuration_) config_in_force_.follow();  // before anybody reads the state
  });
}

void Core::follow_members() {
  membership_tracker_->on_change([this] {
    leader_proxy_->set_others(membership_tracker_->other_voters());
    std::vector<std::uint64_t> others;
    for (const cluster::Member& member : membership_tracker_->members())
      if (member.id != link_->self()) others.push_back(member.id);
    state_hash_check_->set_others(std::move(others));
  });
  membership_tracker_->on_foreign_log([this](Error why, bool is_restored) {
    // If its log is open, it leaves that at its next start.
    if (is_restored && log_->position().stored == 0 && leave_log_before_restore(flurm_conf_.ra_data_dir)) return true;
    membership_tracker_->stop();
    end(fail(with_advice(std::move(why))));
    return false;
  });
  membership_tracker_->on_removed([this] { io::spawn(stop()); });
  tie_breaker_ = std::make_shared<TieBreaker>(
      loop_, *link_, *log_,
      TieBreaker::Options{.shared_folder = controller_.config->state_save_location,
                          .data_folder = flurm_conf_.ra_data_dir,
                          .is_one_of_two = membership_.members.size() == 2,
                          .only_other_disk_hangs = [this] { return availability_->only_peer_disk_hangs(); },
                          .give_way = [this] { return reach_check_->give_way(); }});
  cluster_orders_.emplace(
      loop_, *link_, *log_, *membership_tracker_,
      ClusterOrders::Options{.default_port = flurm_conf_.controller_port,
                             .locate = [this](std::string_view name) -> std::optional<cluster::Member> {
                               const auto named = configured_members(*controller_.config, flurm_conf_);
                               for (const cluster::Member& member : named.value_or(std::vector<cluster::Member>{}))
                                 if (conf::same_word(member.name, name)) return member;
                               return {};
                             },
                             .leave = [this] { return leave(); },
                             .before_removal = [this] { return tie_breaker_->before_removal(); }});
}

/// What clients have asked for is answered while the others still take it from here.
io::Task<> Core::leave() {
  if (stopping_) co_return;
  leaving_ = true;
  removal_.start(kRemovalMs);
  if (!server_) co_return;
  log(Level::info, "ctld.leaving");
  co_await finish_requests(2000);
}

io::Task<> Core::finish_requests(std::uint64_t patience_ms) {
  open_ports_.clear();
  on_closing_ports_();
  co_await server_->finish(patience_ms);
}

std::string Core::reached_members() const {
  std::string names;
  for (const cluster::Peer& peer : link_->peers())
    if (peer.connected) names += (names.empty() ? "" : ",") + peer.member.name;
  return names;
}

/// Waits until there is something to serve: alone, when this process has applied its configuration; among several,
/// when any of them has.
io::Task<Result<void>> Core::become_ready() {
  look_ready();
  for (std::uint64_t patience_ms = 5'000; !ready_.is_set() && !stopping_; patience_ms = 60'000) {
    auto waiting = ready_.wait(io::Deadline::in_ms(patience_ms));
    if (const auto waited = co_await waiting; waited) break;
    ready_ = io::Event(loop_);
    look_ready();
    if (log_->position().halted_at != 0) continue;
    if (alone() && membership_tracker_->members().size() == 1)
      co_return fail(Errc::not_leader, "no leader after {} s", patience_ms / 1000);
    log(Level::warn, "cluster.waiting",
        {{"for", log_->leader() ? "a configuration in the format of 0.4.0 or later" : "a quorum to elect a leader"},
         {"controllers", membership_tracker_->members().size()},
         {"reached", reached_members()}});
  }
  co_return refused_ ? Result<void>(fail(*refused_)) : Result<void>{};
}

void Core::look_ready() {
  const bool configured = configured_ || (!alone() && !replica_.snapshot()->settings.cluster_name.empty());
  const bool knows_mode = !migrates_ || replica_.migration().revision != 0;
  if ((configured && knows_mode && state::can_run_in(replica_.format())) || refused_ || stopping_) ready_.set({});
}

/// What only the leader does.
io::Task<> Core::lead() {
  const std::uint64_t epoch = leadership_epoch_;
  const bool starts_cold = !server_ || std::chrono::seconds(availability_->outage_s()) > std::chrono::minutes(1);
  leader_.elected(availability_->outage_s());
  for (bool has_begun = false; !has_begun;) {
    if (epoch != leadership_epoch_ || stopping_) co_return;
    auto beginning = begin_term();
    has_begun = (co_await beginning).has_value();
    if (has_begun) continue;
    co_await io::sleep(loop_, 100);
  }
  if (starts_cold) {
    co_await leader_.delivery().stamps().survey();
  }
  if (epoch != leadership_epoch_ || stopping_) co_return;
  while (!configured_) {
    const Result<void> done = co_await reconfiguration_.establish();
    if (epoch != leadership_epoch_ || stopping_) co_return;
    // A cluster that has a configuration goes on with it, and the drift watch reports the refusal.
    configured_ = done || (!alone() && !replica_.snapshot()->settings.cluster_name.empty());
    if (!configured_) {
      log(Level::error, "ctld.configuration_refused", {{"error", done.error().text}});
      if (alone()) {
        refused_ = done.error();
        look_ready();
        co_return;
      }
      co_await io::sleep(loop_, 1000);
      if (epoch != leadership_epoch_ || stopping_) co_return;
    }
  }
  follows_configuration_ = true;
  config_in_force_.follow();
  if (migrates_ && replica_.migration().revision == 0) {
    if (auto fresh = state::check_transition(*replica_.snapshot(), {.mode = state::Migration::Mode::shadow}); !fresh)
      co_return end(std::move(fresh));
    if (const migrate::StateFolder folder(controller_.config->state_save_location); folder.is_fenced())
      co_return end(fail(
          Errc::einval,
          "FLURM took over this cluster, but {} has no record of the takeover, and Slurm's files are out of date: "
          "correct RaDataDir, or restore a backup. To start without jobs, remove {} and use -c instead of --shadow",
          flurm_conf_.ra_data_dir, folder.own_folder()));
    migration_.start();
  }
  look_ready();
  leads_ = true;
  migration_.set_leads(true);
  follow_migration();
  formats_->start();
}

io::Task<Result<void>> Core::begin_term() {
  if (!state::can_run_in(replica_.format())) {  // a new cluster, or the data of an older release
    auto raising = formats_->raise();
    if (const bool is_raised = co_await raising; !is_raised) co_return fail(Errc::eagain);
  }
  if (!replica_.snapshot()->follows(state::Rule::has_identity)) co_return Result<void>{};
  auto proposal = replica_.propose(state::BeginTerm{.token = random_session(),
                                                    .recoveries = log_->position().recoveries(),
                                                    .was_cleared = clears_state_});
  const Result<state::Reply> reply = co_await proposal;
  co_return reply ? Result<void>{} : fail(reply.error());
}

void Core::follow() {
  leads_ = false;
  migration_.set_leads(false);
  follow_migration();
  if (formats_) formats_->stop();
}

void Core::follow_migration() {
  const state::Migration& migration = replica_.migration();
  if (migration.revision != ports_revision_) move_ports();
  const state::Lineage& lineage = replica_.lineage();
  if (!std::exchange(was_contradicted_, lineage.is_contradicted()) && was_contradicted_)
    log(Level::error, "ctld.state_contradicted", {{"error", lineage.contradiction()}});
  const bool rests = !leads_ || was_contradicted_ || migration.frozen() || (migrates_ && migration.revision == 0);
  const Work work = rests ? Work::none : migration.beside_slurm() ? Work::beside_slurm : Work::all;
  // After a reset of the time, the leader's own timers start again.
  const TimeS time_reset = rests ? time_reset_ : replica_.snapshot()->time_reset;
  if (std::exchange(time_reset_, time_reset) == time_reset && work == work_) return;
  if (std::exchange(work_, work) != Work::none) leader_.stop();
  failure_log_.enable(work != Work::none);
  if (work != Work::none) leader_.start();
  reservation_groups_.enable(work == Work::all);
  reach_check_->enable(work == Work::all);
  primary_programs_.set(work == Work::all, *controller_.config);
}

/// ShadowPort stays for good, and slurmctld's old port is taken too: steps keep the address that they began with.
std::vector<std::uint16_t> Core::wanted_ports() const {
  const state::Migration& migration = replica_.migration();
  const conf::Config& config = *controller_.config;
  const bool is_ours = !migration.beside_slurm() && !migration.going_back;
  const bool slurm_is_elsewhere =
      config.controllers.size() == 1 && !migration.slurm_host.empty() && !migrate::is_own_address(migration.slurm_host);
  std::vector<std::uint16_t> ports;
  if (migrates_ || !is_ours) ports.push_back(flurm_conf_.shadow_port);
  if (!is_ours && !slurm_is_elsewhere) return ports;
  if (migrates_ && migration.slurm_port != 0) ports.push_back(migration.slurm_port);
  for (std::uint32_t i = 0; i < config.slurmctld_port_count; ++i) ports.push_back(static_cast<std::uint16_t>(config.slurmctld_port + i));
  return ports;
}

void Core::move_ports() {
  constexpr std::uint64_t kAgainMs = 200;
  if (!server_ || stopping_ || leaving_) return;
  const state::Migration& migration = replica_.migration();
  ports_revision_ = migration.revision;
  if (migration.beside_slurm())
    sack_server_.reset();
  else if (!sack_server_)
    sack_server_ = daemon::serve_sack(loop_, *authenticator_, users_, "slurmctld");
  if (migration.revision != 0) migration_.start();
  std::vector<std::uint16_t> ports = migration.revision == 0 ? first_ports_ : wanted_ports();
  if (is_withdrawn()) ports.clear();
  if (open_ports_ != ports) on_closing_ports_();
  const Result<void> listening = server_->listen_on(ports);
  open_ports_ = listening ? std::move(ports) : std::vector<std::uint16_t>();
  if (server_->port() != 0) port_ = server_->port();
  if (!listening && port_trouble_.empty()) log(Level::error, "ctld.port_taken", {{"error", listening.error().text}});
  port_trouble_ = listening ? "" : listening.error().text;
  if (!listening) ports_again_.start(kAgainMs);
}

rpc::ServerOptions Core::server_options() {
  rpc::ServerOptions options;
  options.port = static_cast<std::uint16_t>(controller_.config->slurmctld_port);
  options.port_count = controller_.config->slurmctld_port_count;
  if (migrates_ || replica_.migration().beside_slurm()) {
    options.port = flurm_conf_.shadow_port;
    options.port_count = 1;
    options.api = api_;
  }
  options.host = membership_.rpc_host;
  // A report that is not in the log has no answer. Every release of flurmnd asks the next controller after this code.
  options.unanswered = Errc::in_standby_mode;
  options.prepared = {wire::MsgType::REQUEST_SUBMIT_BATCH_JOB, wire::MsgType::REQUEST_RESOURCE_ALLOCATION};
  options.prepare = [this](rpc::Request& request) {
    // Name services may block: ask them here, so that the handler finds the answers remembered.
    (void)users_.by_uid(request.identity.uid);
    (void)hosts_.look_up(request.peer);
  };
  options.keeps_sibling = [this](const std::string& cluster) {
    return !is_withdrawn() && replica_.federation().keeps_connection(cluster, io::now());
  };
  options.page = [this](const std::string& path) { return web_page(controller_, path); };
  options.refuses_http = [this] { return controller_.config->comm_params.disable_http; };
  return options;
}

void Core::configure_lookups() {
  const conf::Config& config = *controller_.config;
  users_.configure(config.group_time, daemon::lookup_timeout_ms(config.msg_timeout));
  hosts_.configure(config.comm_params.getnameinfo_cache_timeout, daemon::lookup_timeout_ms(config.msg_timeout));
}

io::Task<> Core::reread_keys() {
  const io::Event done(loop_);
  io::spawn(read_keys(done));
  auto waiting = done.wait(io::Deadline::in_ms(daemon::lookup_timeout_ms(controller_.config->msg_timeout)));
  if (const auto read = co_await waiting; !read)
    log(Level::error, "auth.keys_stay",
        {{"error", "timed out reading the keys; they take effect when their file system responds"}});
}

io::Task<> Core::read_keys(io::Event done) {
  // A read that was delayed must not have the last word over a later configuration.
  for (std::shared_ptr<const conf::Config> config; config != controller_.config;) {
    config = controller_.config;
    std::string file = config->authalttypes.empty() ? "slurm.key" : "the JWT keys";
    if (!config->authalttypes.empty()) conf::has_option(config->authalt_params, "jwt_key", &file);
    auto reading = io::access_file(loop_, file, [&] {
      daemon::reread_keys(*authenticator_);
      daemon::configure_tokens(*authenticator_, config->authalttypes, config->authalt_params,
                               config->state_save_location);
    });
    co_await reading;
  }
  done.set({});
}

io::Task<> Core::use_raised_format() {
  (void)co_await begin_term();  // or else the next leader does it
  (void)co_await reconfiguration_.establish();  // or else the drift watch does
}

void Core::take_up_configuration() {
  if (const std::string waiting = config_in_force_.waiting_settings(host_files_.latest()); !waiting.empty())
    log(Level::warn, "ctld.restart_needed", {{"settings", waiting}});
  leader_.configure();
  configure_lookups();
  flurm::set_debug_flags(controller_.config->debug_flags);
  io::spawn(read_keys(io::Event(loop_)));
  controller_.sackd_hosts.tell(client_, controller_.config_files(false), controller_.slurm_user);
  if (on_reread_) on_reread_(*controller_.config);
  drift_watch_.report();
  leader_.schedule_soon();
}

io::Task<> Core::announce_reconfiguration() {
  co_await reread_keys();
  controller_.info_cache.clear();
  // Other nodes would read their own files, which are like this host's, and may have an edit that nobody has applied.
  const auto is_installed = [this] { return host_files_.digests() == model::digests_of(*controller_.texts); };
  if (!is_installed()) std::ignore = co_await host_files_.read(controller_.texts->clients_release);
  if (controller_.config->slurmctld_params.enable_configless || is_installed()) controller_.send_reconfiguration();
  log(Level::info, "ctld.reconfigured");
}

io::Task<Result<void>> Core::reconfigure(state::audit::Origin origin) {
  Reconfiguration::Request request{.origin = origin, .act = origin.via == "signal" ? "SIGHUP" : "reconfigure"};
  FLURM_AWAIT_VOID(reconfiguration_.reconfigure(std::move(request), false));
  co_await announce_reconfiguration();
  const std::string waiting = config_in_force_.waiting_settings(host_files_.latest());
  if (waiting.empty()) co_return Result<void>{};
  co_return fail(Errc::need_restart, "the configuration is in force, except {}: restart the controllers", waiting);
}

/// Changes by scontrol are migrated, unless a partition has nodes that no longer exist.
io::Task<Result<void>> Core::reconfigure_for_migration() {
  using Keeps = Reconfiguration::Request::Keeps;
  Reconfiguration::Request request{
      .origin = {.via = "flurm", .privileged = true}, .act = "migration", .keeps = Keeps::partitions};
  const Result<void> kept = co_await reconfiguration_.reconfigure(request, true);
  if (kept || kept.error().code != Errc::invalid_node_name) co_return kept;
  request.keeps = Keeps::states;
  co_return co_await reconfiguration_.reconfigure(std::move(request), true);
}

io::Task<> Core::stop(std::uint64_t patience_ms) {
  if (stopping_) co_return;
  stopping_ = true;
  drift_watch_.stop();
  availability_->stop();
  membership_tracker_->stop();
  log(Level::info, "ctld.stopping");
  look_ready();
  if (log_ && server_) {
    // What clients have asked for goes to the next leader while this process still answers them.
    (void)co_await log_->hand_over();
  }
  ++leadership_epoch_;
  follow();
  if (server_) {
    co_await finish_requests(patience_ms);
  }
  if (stops_nodes_) {
    co_await leader_.wait_for_nodes(io::Deadline::in_ms(2000ULL * controller_.config->msg_timeout));
  }
  co_await log_->save_snapshot();
  co_await close();
  end({});
}

}  // namespace flurm::ctld
