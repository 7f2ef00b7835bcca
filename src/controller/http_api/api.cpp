// http_api/api.cpp — the table of routes, and what every request passes: who asks, whether they may, whether there is
// room.
#include "http_api/api.hpp"

#include "http_api/explanation.hpp"
#include "http_api/federation_status.hpp"
#include "http_api/feed.hpp"
#include "http_api/job_orders.hpp"
#include "http_api/monitoring.hpp"
#include "http_api/page_files.hpp"
#include "io/clock.hpp"
#include "replica/leader_proxy.hpp"

namespace flurm::api {
namespace {

using HttpRead = conf::FlurmConf::HttpRead;

constexpr std::string_view kJobsPath = "/api/jobs/";
constexpr const char* kEveryAnswer =
    "Cache-Control: no-store\r\nX-Content-Type-Options: nosniff\r\n"
    "Content-Security-Policy: default-src 'self'; base-uri 'none'; frame-ancestors 'none'\r\n";

http::Response refusal(int status, std::string_view text) {
  return {status, "application/json", Json::object().set("error", text).text() + "\n",
          status == 401 ? "WWW-Authenticate: Bearer\r\n" : ""};
}

http::Response refusal(const Error& error) {
  const Errc code = error.code;
  const int status = code == Errc::einval                                           ? 400
                     : code == Errc::access_denied || code == Errc::user_id_missing ? 403
                     : code == Errc::invalid_job_id                                 ? 404
                     : code == Errc::controller_unreachable                         ? 503
                                                                                    : 409;
  return refusal(status, error.text.empty() ? errc_text(code) : error.text);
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

// Not in the unnamed namespace: g++ 14.2 then crashes on the function pointer in Route.
/// A request that was let in. Workers read it while its coroutine waits.
struct Asked {
  http::Request request;
  Viewer viewer;
  std::string job;  // of /api/jobs/{job}
  ctld::Replica::Snapshot state;
  std::shared_ptr<const conf::Config> config;
  ProcessFacts process;

  http::Response answer(const Result<Report>& report) const {
    if (!report) return refusal(report.error());
    const auto format = request.query.find("format");
    if (format != request.query.end() && format->second == "text" && !report->text.empty())
      return {report->status, "text/plain; charset=utf-8", report->text};
    return {report->status, "application/json", report->json.text() + "\n"};
  }
};

class Api::Routes {
 public:
  Routes(ctld::Controller& controller, HttpRead without_token, std::function<ProcessFacts()> facts)
      : controller_(controller), without_token_(without_token), facts_(std::move(facts)) {}

  io::Task<http::Response> answer(http::Request request, Port port) {
    if (auto file = port == Port::api && request.method == "GET" ? file_at(request.path) : std::nullopt)
      co_return std::move(*file);
    std::string path = request.path, job;
    if (path.starts_with(kJobsPath)) {
      job = path.substr(kJobsPath.size(), path.find('/', kJobsPath.size()) - kJobsPath.size());
      path.replace(kJobsPath.size(), job.size(), "{job}");
    }
    const Route* route = find(path);
    if (port == Port::monitoring && (!route || route->who != Who::anybody))
      co_return refusal(404, "not found: this port serves only monitoring endpoints, such as /metrics and /health");
    if (!route) co_return refusal(404, "no such endpoint; see /api/openapi.json");
    const std::string method = route->kind == Kind::order ? "POST" : "GET";
    if (request.method != method) co_return http::allowing(method, refusal(405, "method not allowed; use " + method));

    auto identifying = identify(controller_, request);
    Result<Viewer> viewer = co_await identifying;
    if (!viewer) co_return refuse(request, 401, viewer.error().text);
    if (!viewer->is_known() && !admits_stranger(route->who, request))
      co_return refuse(request, 401,
                       "authentication required: run 'scontrol token' and send 'Authorization: Bearer TOKEN'");
    if (route->who == Who::operators && !viewer->is_operator)
      co_return refuse(request, 403, "access denied: only operators and administrators can use this endpoint");
    auto place = places_[static_cast<std::size_t>(route->kind)].take(*viewer);
    if (!place) co_return refuse(request, 429, place.error().text);

    Asked asked{std::move(request), std::move(*viewer), std::move(job), nullptr, controller_.config, facts_()};
    asked.process.viewers = places_[static_cast<std::size_t>(Kind::events)].taken();
    asked.process.http_refused = refused_;
    auto serving = serve(*route, asked);
    http::Response response = co_await serving;
    response.place = std::move(*place);
    co_return response;
  }

  static bool knows(std::string_view path) { return find(path); }

  void stop() {
    for (Worker& each : workers_) each.stop();
    feed_.stop();
  }

 private:
  /// readers: users, and those whom HttpRead lets in without a token.
  enum class Who : std::uint8_t { anybody, readers, users, operators };
  /// Each has its places; the first three have a worker.
  enum class Kind : std::uint8_t { monitoring, list, explanation, events, order };
  struct Route {
    std::string_view path;
    Who who;
    Kind kind;
    http::Response (*make)(Routes&, const Asked&) = nullptr;  // on the kind's worker
  };

  static const Route* find(std::string_view path) {
    using enum Who;
    static constexpr Route kRoutes[] = {
        {"/metrics", anybody, Kind::monitoring, scrape},
        {"/health", anybody, Kind::monitoring, observed<health>},
        {"/api/status", readers, Kind::monitoring, observed<status>},
        {"/api/scheduler", readers, Kind::monitoring, scheduler},
        {"/api/inspect", operators, Kind::monitoring, observed<inspection>},
        {"/api/nodes", readers, Kind::list, nodes},
        {"/api/accounts", readers, Kind::list, accounts},
        {"/api/v1/federation", readers, Kind::list, federation},
        {"/api/v1/federation/clusters", readers, Kind::list, clusters},
        {"/api/jobs", readers, Kind::list, jobs},
        {"/api/jobs/{job}", readers, Kind::list, one_job},
        {"/api/jobs/{job}/explain", readers, Kind::explanation, explain},
        {"/api/jobs/{job}/cancel", users, Kind::order},
        {"/api/jobs/{job}/hold", users, Kind::order},
        {"/api/jobs/{job}/release", users, Kind::order},
        {"/api/events", readers, Kind::events},
    };
    const Route* found = std::ranges::find(kRoutes, path, &Route::path);
    return found == std::end(kRoutes) ? nullptr : found;
  }

  bool admits_stranger(Who who, const http::Request& request) const {
    if (who != Who::readers) return who == Who::anybody;
    return without_token_ == HttpRead::anybody ||
           (without_token_ == HttpRead::local && comes_from_here(controller_, request));
  }

  http::Response refuse(const http::Request& request, int status, const std::string& reason) {
    ++refused_;
    log(Level::info, "api.refused",
        {{"path", request.path.substr(0, 200)}, {"peer", request.peer}, {"reason", reason}});
    return refusal(status, reason);
  }

  io::Task<http::Response> serve(const Route& route, Asked& asked) {
    if (route.kind != Kind::monitoring && !asked.process.serves)
      co_return refusal(421, "this controller is not ready; try another controller");
    if (route.kind == Kind::events) co_return feed_.open(std::move(asked.viewer), std::move(asked.request));
    if (route.kind == Kind::order) {
      const std::string order(route.path.substr(route.path.rfind('/') + 1));
      auto ordering = order_jobs(controller_, asked.viewer, asked.request.peer, order, asked.job);
      const Errc code = co_await ordering;
      const Error outcome{code, ""};
      if (outcome.code != Errc::success) co_return refusal(outcome);
      const Report done{Json::object().set("message", "done"), ""};
      co_return asked.answer(done);
    }
    if (route.kind != Kind::monitoring) {
      auto looking = controller_.leader_proxy().in_touch();  // what another controller has acknowledged is seen
      co_await looking;
    }
    asked.state = controller_.whole_cluster();
    http::Response response;
    auto making = workers_[static_cast<std::size_t>(route.kind)].run([&] { response = route.make(*this, asked); });
    co_await making;
    co_return response;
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
    if (!asked.viewer.sees(conf::kPrivateNodes))
      return refusal(403, "access denied: only operators can view nodes (PrivateData=nodes)");
    return asked.answer(node_list(*asked.state));
  }
  static http::Response accounts(Routes&, const Asked& asked) {
    return asked.answer(account_list(*asked.state, asked.viewer));
  }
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
    const auto job = find_job(*asked.state, asked.viewer, asked.job);
    return job ? asked.answer(Report{job_details(*asked.state, **job), ""}) : refusal(job.error());
  }
  static http::Response explain(Routes& self, const Asked& asked) {
    const auto job = find_job(*asked.state, asked.viewer, asked.job);
    if (!job) return refusal(job.error());
    return asked.answer(explanation(self.planner_, *asked.state, *asked.config, self.controller_.backfill_policy,
                                    asked.viewer, **job, io::now()));
  }

  ctld::Controller& controller_;
  HttpRead without_token_;
  std::function<ProcessFacts()> facts_;
  std::uint64_t refused_ = 0;
  Places places_[5] = {{32, 128}, {8, 64}, {2, 32}, {16, 512}, {8, 64}};  // by Kind
  Census census_;                                                         // the monitoring worker's
  sched::Planner planner_;                                                // the explaining worker's
  Feed feed_{controller_};
  Worker workers_[3] = {{controller_.loop, 0}, {controller_.loop, 10}, {controller_.loop, 10}};  // by Kind
};

Api::Api(ctld::Controller& controller, HttpRead without_token, std::function<ProcessFacts()> facts)
    : routes_(std::make_unique<Routes>(controller, without_token, std::move(facts))) {}

Api::~Api() = default;

bool Api::knows(std::string_view path) { return Routes::knows(path); }

void Api::stop() { routes_->stop(); }

io::Task<http::Response> Api::answer(http::Request request, Port port) {
  auto answering = routes_->answer(std::move(request), port);
  http::Response response = co_await answering;
  response.headers += kEveryAnswer;
  co_return response;
}

}  // namespace flurm::api
