// http_api/api.cpp — the table of routes, and what every request passes: who asks, whether they may, whether there is
// room.
#include "http_api/api.hpp"

#include "http_api/account_tree.hpp"
#include "http_api/attempts.hpp"
#include "http_api/audit.hpp"
#include "http_api/balance.hpp"
#include "http_api/budget_requests.hpp"
#include "http_api/config_versions.hpp"
#include "http_api/efficiency_report.hpp"
#include "http_api/failover.hpp"
#include "http_api/federation_status.hpp"
#include "http_api/feed.hpp"
#include "http_api/goodput.hpp"
#include "http_api/gpu_requests.hpp"
#include "http_api/gpus.hpp"
#include "http_api/history.hpp"
#include "http_api/idle_report.hpp"
#include "http_api/job_questions.hpp"
#include "http_api/limits.hpp"
#include "http_api/monitoring.hpp"
#include "http_api/node_health.hpp"
#include "http_api/node_queries.hpp"
#include "http_api/page_files.hpp"
#include "http_api/past_job.hpp"
#include "http_api/priorities.hpp"
#include "http_api/retry_update.hpp"
#include "http_api/sign_in.hpp"
#include "http_api/slurm_requests.hpp"
#include "http_api/statements.hpp"
#include "http_api/trends.hpp"
#include "http_api/waits.hpp"
#include "io/clock.hpp"
#include "leader/accounting/accounting_link.hpp"
#include "replica/leader_proxy.hpp"

namespace flurm::api {
namespace {

constexpr std::size_t kBodyMax = 16 << 10;
constexpr const char* kEveryAnswer =
    "Cache-Control: no-store\r\nX-Content-Type-Options: nosniff\r\n"
    "Content-Security-Policy: default-src 'self'; base-uri 'none'; frame-ancestors 'none'";

http::Response not_ready() { return refusal(421, "this controller is not ready; try another controller"); }

std::string denial_of(Action action) {
  const policy::Rule& rule = policy::rule_of(action);
  const bool is_private = rule.hidden_by != policy::PrivateData();
  return fmt::format("access denied: only {} can {}{}",
                     rule.role == policy::Role::operator_       ? "operators"
                     : rule.role == policy::Role::administrator ? "administrators"
                                                                : "root and SlurmUser",
                     is_private ? rule.text : "do this", is_private ? " (PrivateData)" : "");
}

/// As for Slurm's clients: without a quorum, only what describes the cluster is read from the local state.
bool allows_stale_state(std::string_view path) {
  return path == "/api/nodes" || path == "/api/reservations" || path.starts_with("/api/v1/federation");
}

/// Replaces a job's label or a node's name in the path by its placeholder, and returns it.
std::string take_subject(std::string& path) {
  using Pattern = std::pair<std::string_view, std::string_view>;
  for (const auto& [prefix, placeholder] :
       {Pattern{"/api/jobs/", "{job}"}, {"/api/history/", "{job}"}, {"/api/nodes/", "{node}"}}) {
    if (!path.starts_with(prefix)) continue;
    std::string subject = path.substr(prefix.size(), path.find('/', prefix.size()) - prefix.size());
    path.replace(prefix.size(), subject.size(), placeholder);
    return subject;
  }
  return "";
}

std::optional<http::Response> file_at(const std::string& path) {
  const std::string name = path == "/"                   ? "index.html"
                           : path == "/api/openapi.json" ? "openapi.json"
                                                         : path.substr(std::min<std::size_t>(path.size(), 1));
  const std::string_view text = page_file(name);
  for (const auto& [ending, type] : {std::pair{".html", "text/html"},
                                     {".js", "text/javascript"},
                                     {".css", "text/css"},
                                     {".svg", "image/svg+xml"},
                                     {".json", "application/json"}})
    if (!text.empty() && name.ends_with(ending))
      return http::Response{200, std::string(type) + "; charset=utf-8", std::string(text)};
  return std::nullopt;
}

}  // namespace

class Api::Routes {
 public:
  Routes(ctld::Controller& controller, std::function<ProcessFacts()> facts)
      : controller_(controller), facts_(std::move(facts)) {}

  io::Task<http::Response> answer(http::Request request, Port port) {
    if (auto file = port == Port::api && request.method == "GET" ? file_at(request.path) : std::nullopt)
      co_return std::move(*file);
    std::string path = request.path, subject = take_subject(path);
    const Route* route = find(path);
    if (port == Port::monitoring && path != "/metrics" && path != "/health")
      co_return refusal(404, "not found: this port serves only monitoring endpoints, such as /metrics and /health");
    if (!route) co_return refusal(404, "no such endpoint; see /api/openapi.json");
    const std::string method = route->kind == Kind::order ? "POST" : "GET";
    if (request.method != method) co_return http::allowing(method, refusal(405, "method not allowed; use " + method));
    if (request.body.size() > kBodyMax && path != "/api/budgets/apply")  // The server has a limit for that one.
      co_return refusal(413, fmt::format("the body exceeds {} bytes", kBodyMax));

    // A form cannot add this header, but no page can choose its Origin.
    if (route->handle == resume_session && is_from_standby(controller_, facts_().http_port, request))
      request.headers["x-flurm-request"] = "1";
    auto identifying = identify(controller_, request);
    Result<Viewer> viewer = co_await identifying;
    if (route->kind != Kind::monitoring && request.headers.contains("cookie") && !facts_().serves)
      co_return not_ready();  // its session may not be loaded yet
    if (!viewer) co_return refuse(request, 401, viewer.error().text);
    const Action action = action_of(*route);
    const bool has_history = route->data == Data::history && !viewer->is_operator();
    if (!viewer->is_known() && !viewer->actor.with_accounting_privacy(0).may_some(action) &&
        (viewer->actor.role() == policy::Role::stranger || policy::rule_of(action).hidden_by == policy::PrivateData()))
      co_return refuse(request, 401,
                       "authentication required: run 'flurm web' for a link, or send the result of 'scontrol token' as "
                       "'Authorization: Bearer TOKEN'");
    if (const auto same_site = check_same_site(request); !viewer->is_known() && !same_site)
      co_return refuse(request, 403, same_site.error().text);
    auto place = places_[static_cast<std::size_t>(route->kind)].take(*viewer);
    if (!place) co_return refuse(request, 429, place.error().text);

    Asked asked{std::move(request), std::move(*viewer), std::move(subject), nullptr, controller_.config, facts_()};
    asked.process.viewers = places_[static_cast<std::size_t>(Kind::events)].taken();
    asked.process.http_refused = refused_;
    asked.process.backfill_policy = controller_.backfill_policy;
    if (has_history && asked.process.serves) {
      co_await add_accounting_privacy(asked);
    }
    if (!asked.viewer.actor.may_some(action)) co_return refuse(asked.request, 403, denial_of(action));
    http::Response response = co_await serve(*route, asked);
    response.place = std::move(*place);
    co_return response;
  }

  io::Task<bool> allows(const http::Request& request, Action action) {
    auto identifying = identify(controller_, request);
    const Result<Viewer> viewer = co_await identifying;
    co_return viewer.has_value() && viewer->may(action);
  }

  static bool knows(std::string_view path) { return find(path); }

  std::string headers_for(const http::Request& request) const {
    const bool is_page = request.path == "/" || request.path == "/index.html";
    const std::string standbys = is_page ? standby_sources(controller_, facts_().http_port, request) : "";
    return fmt::format("{}{}{}\r\n", kEveryAnswer, standbys.empty() ? "" : "; connect-src 'self'", standbys);
  }

  void record_trends() { trend_timer_.start(0); }

  void stop() {
    accounting_.is_stopping = true;
    trend_timer_.stop();
    for (WorkerGroup& each : workers_) each.stop();
    privacy_worker_.stop();
    if (trends_) trends_->save();
    feed_.stop();
    waits_.stop();
  }

 private:
  /// history: it shows what accounting keeps too, so the PrivateData of slurmdbd.conf must be known. Without it, all is
  /// taken to be private there.
  enum class Data : std::uint8_t { present, history };
  /// Each has its places, and those before `events` have their workers. A list grows with the cluster or its queue, a
  /// detail does not.
  enum class Kind : std::uint8_t {
    monitoring,
    list,
    detail,
    explanation,
    forecast,
    accounting,
    past_job,
    events,
    order,
    query,
    wait
  };
  using Make = http::Response (*)(Routes&, const Asked&);
  struct Route {
    std::string_view path;
    Action action;  // the handler asks the policy again for each job or other target
    Data data;
    Kind kind;
    Make make = nullptr;                                                            // on the kind's worker
    io::Task<http::Response> (*handle)(ctld::Controller&, const Asked&) = nullptr;  // or on the loop
    io::Task<http::Response> (JobQuestions::*question)(const Asked&) = nullptr;     // or on both
  };

  static const Route* find(std::string_view path) {
    using enum Action;
    using enum Data;
    static constexpr Route kRoutes[] = {
        {"/metrics", view_totals, present, Kind::monitoring, scrape},
        {"/health", check_health, present, Kind::monitoring, observed<health>},
        {"/api/status", view_cluster, present, Kind::monitoring, observed<status>},
        {"/api/scheduler", view_cluster, present, Kind::monitoring, scheduler},
        {"/api/inspect", inspect_controller, present, Kind::monitoring, observed<inspection>},
        {"/api/nodes", view_nodes, present, Kind::list, nodes},
        {"/api/accounts", view_usage, history, Kind::list, accounts},
        {"/api/balance", view_budget, history, Kind::list, balance},
        {"/api/statements", view_budget, history, Kind::list, monthly_statements},
        {"/api/budgets", view_budget, history, Kind::list, budgets},
        {"/api/budgets/grant", manage_budgets, present, Kind::order, nullptr, change_budgets},
        {"/api/budgets/change", manage_budgets, present, Kind::order, nullptr, change_budgets},
        {"/api/budgets/revoke", manage_budgets, present, Kind::order, nullptr, change_budgets},
        {"/api/budgets/set", manage_budgets, present, Kind::order, nullptr, change_budgets},
        {"/api/budgets/remove", manage_budgets, present, Kind::order, nullptr, change_budgets},
        {"/api/budgets/apply", manage_budgets, present, Kind::order, nullptr, change_budgets},
        {"/api/v1/federation", view_cluster, present, Kind::detail, federation},
        {"/api/v1/federation/clusters", view_cluster, present, Kind::detail, clusters},
        {"/api/jobs", view_job, present, Kind::list, jobs},
        {"/api/jobs/{job}", view_job, present, Kind::detail, one_job},
        {"/api/jobs/{job}/explain", view_job, present, Kind::explanation, nullptr, nullptr, &JobQuestions::explain},
        {"/api/explain", submit_job, present, Kind::explanation, nullptr, nullptr, &JobQuestions::explain_all},
        {"/api/where", view_partitions, present, Kind::forecast, nullptr, nullptr, &JobQuestions::where},
        {"/api/jobs/{job}/script", inspect_job, present, Kind::detail, script},
        {"/api/jobs/{job}/attempts", view_past_job, history, Kind::detail, job_attempts},
        {"/api/jobs/{job}/usage", inspect_job, present, Kind::query, nullptr, job_usage},
        {"/api/jobs/{job}/output", read_output, present, Kind::query, nullptr, job_output},
        {"/api/jobs/{job}/cancel", manage_job, present, Kind::order, nullptr, change_job},
        {"/api/jobs/{job}/hold", manage_job, present, Kind::order, nullptr, change_job},
        {"/api/jobs/{job}/release", manage_job, present, Kind::order, nullptr, change_job},
        {"/api/jobs/{job}/retry-options", manage_job, present, Kind::order, nullptr, change_retry_options},
        {"/api/jobs/{job}/rerun", manage_job, present, Kind::order, nullptr, nullptr, &JobQuestions::rerun},
        {"/api/wait", view_job, history, Kind::wait},
        {"/api/priorities", view_job, present, Kind::list, priorities},
        {"/api/history", view_past_job, present, Kind::accounting, past_jobs},
        {"/api/history/{job}", view_past_job, present, Kind::past_job, past_job},
        {"/api/history/{job}/output", read_output, present, Kind::past_job, nullptr, nullptr,
         &JobQuestions::past_output},
        {"/api/history/{job}/script", inspect_job, present, Kind::past_job, nullptr, nullptr,
         &JobQuestions::past_script},
        {"/api/nodes/{node}", view_nodes, present, Kind::detail, nodes},
        {"/api/nodes/{node}/attempts", view_nodes, history, Kind::list, node_attempts},
        {"/api/nodes/{node}/drain", change_cluster, present, Kind::order, nullptr, change_node},
        {"/api/nodes/{node}/resume", change_cluster, present, Kind::order, nullptr, change_node},
        {"/api/nodes/{node}/check", change_cluster, present, Kind::order, nullptr, request_node_check},
        {"/api/nodes/{node}/drain-gpus", change_cluster, present, Kind::order, nullptr, change_gpus},
        {"/api/nodes/{node}/resume-gpus", change_cluster, present, Kind::order, nullptr, change_gpus},
        {"/api/nodes/{node}/gpus", view_nodes, history, Kind::detail, gpus},
        {"/api/gpus", view_nodes, history, Kind::list, gpus},
        {"/api/node-health", view_node_events, history, Kind::list, node_health},
        {"/api/goodput", view_usage, history, Kind::accounting, goodput},
        {"/api/idle", view_usage, history, Kind::accounting, idle},
        {"/api/efficiency", view_usage, history, Kind::accounting, efficiency},
        {"/api/reservations", view_reservations, present, Kind::query, nullptr, reservation_list},
        {"/api/qos", view_cluster, history, Kind::detail, qos},
        {"/api/licenses", view_cluster, present, Kind::detail, licenses},
        {"/api/limits", inspect_job, history, Kind::list, limits},
        {"/api/audit", view_audit, history, Kind::list, audit},
        {"/api/config/versions", inspect_controller, present, Kind::detail, configuration},
        {"/api/trends", view_cluster, present, Kind::monitoring, trend_points},
        {"/api/sign-in/links", use_own_credentials, present, Kind::order, nullptr, create_link},
        {"/api/sign-in", check_health, present, Kind::order, nullptr, sign_in},
        {"/api/standby", check_health, present, Kind::query, nullptr, prove_standby},
        {"/api/resume-session", check_health, present, Kind::order, nullptr, resume_session},
        {"/api/sign-out", use_own_credentials, present, Kind::order, nullptr, sign_out},
        {"/api/sign-out/all", use_own_credentials, present, Kind::order, nullptr, sign_out},
        {"/api/sign-out/user", act_for_user, present, Kind::order, nullptr, sign_out_user},
        {"/api/events", view_job, present, Kind::events},
    };
    const Route* found = std::ranges::find(kRoutes, path, &Route::path);
    return found == std::end(kRoutes) ? nullptr : found;
  }

  Action action_of(const Route& route) const {
    const bool is_public =
        route.make == scrape && conf::has_option(controller_.config->metrics_params, "ignore_private_data");
    return is_public ? Action::check_health : route.action;
  }

  static bool may_name_past_jobs(const Asked& asked) {
    const auto job = find_job(*asked.state, asked.viewer, asked.subject);
    return !job || has_past_preemptor(*asked.state, **job);
  }

  io::Task<> add_accounting_privacy(Asked& asked) {
    if (ctld::accounting_hosts(*asked.config).empty()) co_return;
    const auto is_due = [this] { return io::monotonic_ms() >= accounting_.private_data_due_ms; };
    if (is_due()) {
      auto reading = privacy_worker_.run([&] {
        if (is_due()) AccountingReader(accounting_, asked).read_private_data();
      });
      co_await reading;
    }
    asked.viewer.actor = asked.viewer.actor.with_accounting_privacy(accounting_.private_data);
  }

  http::Response refuse(const http::Request& request, int status, const std::string& reason) {
    ++refused_;
    log(Level::info, "api.refused",
        {{"path", request.path.substr(0, 200)}, {"peer", request.peer}, {"reason", reason}});
    return refusal(status, reason);
  }

  io::Task<http::Response> serve(const Route& route, Asked& asked) {
    if (route.kind != Kind::monitoring && !asked.process.serves) co_return not_ready();
    if (route.kind != Kind::monitoring) {
      using Proxy = ctld::LeaderProxy;
      const Proxy::Barrier barrier = co_await controller_.leader_proxy().admit(Proxy::Access::read);
      const bool is_stale = barrier == Proxy::Barrier::stale;
      if (barrier != Proxy::Barrier::current && !is_stale) co_return not_ready();
      if (is_stale && !allows_stale_state(route.path))
        co_return refusal(503, "there is no quorum of controllers, so this controller's state may be out of date");
    }
    if (route.kind == Kind::events) co_return feed_.open(asked);
    asked.state = route.make == audit ? controller_.replica.snapshot() : controller_.whole_cluster();
    if (route.kind == Kind::wait) co_return waits_.open(asked);
    // Other explanations do not wait for the accounting daemon.
    if (route.question == &JobQuestions::explain && !asked.viewer.is_operator() && may_name_past_jobs(asked)) {
      co_await add_accounting_privacy(asked);
    }
    if (route.make == scrape && asked.process.serves) asked.process.idle_gpus = idle_gpus_.by_partition();
    auto making = route.handle     ? route.handle(controller_, asked)
                  : route.question ? (questions_.*route.question)(asked)
                                   : on_worker(route.kind, route.make, asked);
    co_return co_await making;
  }

  WorkerGroup& workers_for(Kind kind) { return workers_[static_cast<std::size_t>(kind)]; }

  io::Task<http::Response> on_worker(Kind kind, Make make, const Asked& asked) {
    http::Response response;
    auto making = workers_for(kind).run(asked.viewer.name, [&] { response = make(*this, asked); });
    co_await making;
    co_return response;
  }

  io::Task<> sample_trends() {
    const ProcessFacts process = facts_();
    if (process.serves) {
      auto sampling = workers_for(Kind::monitoring).run("", [&, state = controller_.whole_cluster()] {
        trends(process).add(current_sample(*state));
      });
      co_await sampling;
    }
    trend_timer_.start(process.serves ? Trends::kIntervalS * 1000 : 1000);
  }
  Trends& trends(const ProcessFacts& process) {
    return trends_ ? *trends_ : trends_.emplace(process.data_dir + "/trends");
  }
  TrendSample current_sample(const State& state) {
    census_.update(state);
    return trend_sample(state, census_, io::now());
  }

  Observed observe(const Asked& asked) {
    census_.update(*asked.state);
    return {*asked.state, census_, asked.process, asked.viewer};
  }
  template <Report (*report)(const Observed&)>
  static http::Response observed(Routes& self, const Asked& asked) {
    return asked.answer(report(self.observe(asked)));
  }

  static http::Response scrape(Routes& self, const Asked& asked) {
    const auto accept = asked.request.headers.find("accept");
    if (accept != asked.request.headers.end() && accept->second.contains("application/openmetrics-text"))
      return {200, "application/openmetrics-text; version=1.0.0; charset=utf-8",
              metrics(self.observe(asked), MetricsFormat::open_metrics)};
    return {200, "text/plain; version=0.0.4; charset=utf-8", metrics(self.observe(asked), MetricsFormat::prometheus)};
  }
  static http::Response scheduler(Routes& self, const Asked& asked) {
    const std::string& leader = asked.process.leader;
    if (!asked.process.leads)
      return refusal(421, leader.empty() ? "no leader is elected" : "the scheduler runs on " + leader);
    return observed<scheduler_status>(self, asked);
  }
  static http::Response nodes(Routes&, const Asked& asked) {
    return asked.answer(asked.subject.empty() ? node_list(*asked.state)
                                              : node_details(*asked.state, asked.viewer, asked.subject));
  }
  static http::Response node_attempts(Routes& self, const Asked& asked) {
    Result<Report> report = attempts_on_node(*asked.state, asked.viewer, asked.subject);
    if (report)
      add_node_health(*report, *asked.state, asked.viewer, self.controller_.recovery_policy,
                      *asked.state->node(asked.subject), io::now());
    return asked.answer(report);
  }
  static http::Response node_health(Routes& self, const Asked& asked) {
    return asked.answer(node_health_list(*asked.state, self.controller_.recovery_policy, io::now()));
  }
  static http::Response gpus(Routes& self, const Asked& asked) {
    return asked.answer(
        gpu_list(*asked.state, asked.viewer, self.controller_.recovery_policy, asked.subject, io::now()));
  }
  static http::Response goodput(Routes& self, const Asked& asked) {
    UserNames names(self.controller_.users);
    return asked.answer(goodput_report(asked, names, io::now()));
  }
  static http::Response idle(Routes&, const Asked& asked) { return asked.answer(idle_report(asked, io::now())); }
  static http::Response efficiency(Routes& self, const Asked& asked) {
    AccountingReader reader(self.accounting_, asked);
    return asked.answer(efficiency_report(reader, self.controller_.users, asked));
  }
  static http::Response accounts(Routes&, const Asked& asked) {
    const auto unlisted = asked.number("unlisted", 0, 0, 1);
    return unlisted ? asked.answer(account_list(*asked.state, asked.viewer, *unlisted != 0))
                    : refusal(unlisted.error());
  }
  static http::Response balance(Routes&, const Asked& asked) { return asked.answer(balance_report(asked, io::now())); }
  static http::Response monthly_statements(Routes&, const Asked& asked) { return statements(asked, io::now()); }
  static http::Response budgets(Routes&, const Asked& asked) { return budget_list(asked, io::now()); }
  static http::Response federation(Routes&, const Asked& asked) {
    return asked.answer(federation_status(*asked.state, asked.viewer));
  }
  static http::Response clusters(Routes&, const Asked& asked) {
    return asked.answer(federation_clusters(*asked.state));
  }
  static http::Response jobs(Routes&, const Asked& asked) {
    return asked.answer(job_list(*asked.state, asked.viewer, asked.request.query));
  }
  static http::Response one_job(Routes&, const Asked& asked) {
    const auto job = find_job(*asked.state, asked.viewer, asked.subject);
    if (!job) return refusal(job.error());
    return asked.answer(job_details(*asked.state, **job)
                            .set("may_change", asked.viewer.may(Action::manage_job, **job))
                            .set("may_release", may_release(*asked.state, asked.viewer, **job)));
  }
  static http::Response script(Routes&, const Asked& asked) { return job_script(asked); }
  static http::Response job_attempts(Routes&, const Asked& asked) {
    return asked.answer(attempts_of_job(*asked.state, asked.viewer, asked.subject));
  }
  static http::Response priorities(Routes&, const Asked& asked) {
    return asked.answer(Priorities(*asked.state, io::now()).totals(asked.viewer));
  }
  static http::Response qos(Routes&, const Asked& asked) { return asked.answer(qos_list(*asked.state, asked.viewer)); }
  static http::Response licenses(Routes&, const Asked& asked) { return asked.answer(license_list(*asked.state)); }
  static http::Response limits(Routes& self, const Asked& asked) {
    return asked.answer(user_limits(self.controller_.users, asked));
  }
  static http::Response audit(Routes& self, const Asked& asked) {
    return asked.answer(audit_records(self.controller_.users, asked));
  }
  static http::Response configuration(Routes&, const Asked& asked) {
    return asked.answer(config_versions(asked.state->configuration));
  }
  static http::Response trend_points(Routes& self, const Asked& asked) {
    if (!asked.process.serves) return not_ready();
    const auto hours = asked.number("hours", 24, 1, Trends::kHoursMax);
    if (!hours) return refusal(hours.error());
    return asked.answer(
        self.trends(asked.process).points(static_cast<std::int64_t>(*hours), self.current_sample(*asked.state)));
  }
  static http::Response past_jobs(Routes& self, const Asked& asked) {
    AccountingReader reader(self.accounting_, asked);
    return asked.answer(job_history(reader, self.controller_.users, asked));
  }
  static http::Response past_job(Routes& self, const Asked& asked) {
    UserNames names(self.controller_.users);
    const auto past = find_past_job(self.accounting_, names, asked);
    return past ? asked.answer(past_job_json(*asked.state, asked.viewer, *past)) : refusal(past.error());
  }

  ctld::Controller& controller_;
  std::function<ProcessFacts()> facts_;
  std::uint64_t refused_ = 0;
  // By Kind.
  Places places_[11] = {{32, 128}, {8, 64},   {8, 64}, {2, 64}, {2, 64},    {3, 32},
                        {3, 32},   {16, 512}, {8, 64}, {8, 64}, {256, 2048}};
  Census census_;                 // the monitoring worker's
  std::optional<Trends> trends_;  // the same
  Feed feed_{controller_};
  IdleGpus idle_gpus_{controller_};
  AccountingAccess accounting_{controller_.authenticator};
  io::Timer trend_timer_{controller_.loop, [this] { io::spawn(sample_trends()); }};
  Worker privacy_worker_{controller_.loop, 10};
  // By Kind: threads for each user, and in all.
  WorkerGroup workers_[7] = {{controller_.loop, {1, 1}, 0}, {controller_.loop, {1, 2}}, {controller_.loop, {1, 2}},
                             {controller_.loop, {1, 2}},    {controller_.loop, {1, 2}}, {controller_.loop, {2, 6}},
                             {controller_.loop, {1, 3}}};
  JobQuestions questions_{controller_, accounting_, workers_for(Kind::explanation), workers_for(Kind::forecast),
                          workers_for(Kind::past_job)};
  Waits waits_{controller_, accounting_, workers_for(Kind::past_job)};
};

Api::Api(ctld::Controller& controller, std::function<ProcessFacts()> facts)
    : routes_(std::make_unique<Routes>(controller, std::move(facts))) {}

Api::~Api() = default;

bool Api::knows(std::string_view path) { return Routes::knows(path); }

io::Task<bool> Api::allows(const http::Request& request, Action action) { return routes_->allows(request, action); }

void Api::record_trends() { routes_->record_trends(); }

void Api::stop() { routes_->stop(); }

io::Task<http::Response> Api::answer(http::Request request, Port port) {
  const std::string headers = routes_->headers_for(request);
  http::Response response = co_await routes_->answer(std::move(request), port);
  response.headers += headers;
  co_return response;
}

}  // namespace flurm::api
