// http_api/feed.cpp — see feed.hpp.
#include "http_api/feed.hpp"

#include <cstdlib>
#include <filesystem>

#include "base/time_zone.hpp"
#include "http_api/failover.hpp"
#include "io/clock.hpp"
#include "io/timer.hpp"
#include "replica/leader_proxy.hpp"

namespace flurm::api {
namespace {

constexpr std::uint64_t kEventMs = 1000, kPublishMs = 500, kSignOfLifeMs = 2000, kRightsMs = 5000;
/// A browser reads an event in one go, and should stay usable meanwhile.
constexpr std::size_t kRowsPerEvent = 5000;
/// These fill a screen, and are sent before the rest of a long queue is encoded.
constexpr std::size_t kFirstJobs = 100;

std::string event(std::string_view name, const Json& data) {
  return fmt::format("event: {}\ndata: {}\n\n", name, data.text());
}

/// As the IANA database has it; a client that does not know it uses the offset.
const std::string& time_zone_name() {
  static const std::string kName = [] {
    constexpr std::string_view kDatabase = "zoneinfo/";
    std::error_code error;
    const char* variable = std::getenv("TZ");  // NOLINT(concurrency-mt-unsafe): nothing sets it
    const std::string name = variable ? variable : std::filesystem::read_symlink("/etc/localtime", error).string();
    const std::size_t at = name.find(kDatabase);
    return name.substr(at != name.npos ? at + kDatabase.size() : name.starts_with(':') ? 1 : 0);
  }();
  return kName;
}

std::string differences(const State& from, const State& to, const Viewer& viewer) {
  std::string out;
  Json changed = Json::list(), gone = Json::list();
  std::size_t rows = 0;
  const auto flush = [&](std::string_view name) {
    if (!changed.empty() || !gone.empty()) out += event(name, Json::object().set("changed", changed).set("gone", gone));
    changed = gone = Json::list();
  };
  if (viewer.may(Action::view_nodes))
    PersistentMap<model::Node>::diff(from.nodes, to.nodes, [&](std::uint64_t, const auto& before, const auto& after) {
      const bool was_shown = before && !before->removed;
      if (!after || after->removed) {
        if (was_shown) gone.add(before->config.name);
      } else if (const Json now = node_json(to, *after); !was_shown || now != node_json(from, *before)) {
        changed.add(now);
      }
    });
  flush("nodes");
  ctld::LargestNodes largest_before, largest_after;
  PersistentMap<model::Job>::diff(from.jobs, to.jobs, [&](std::uint64_t id, const auto& before, const auto& after) {
    const bool was_shown = before && viewer.sees(*before);
    if (!after || !viewer.sees(*after)) {
      if (was_shown) gone.add(id);
    } else if (const Json now = job_row(to, *after, largest_after);
               !was_shown || now != job_row(from, *before, largest_before)) {
      changed.add(now);
      if (++rows % kRowsPerEvent == 0) flush("jobs");
    }
  });
  flush("jobs");
  return out;
}

/// Those in which the viewer may manage other users' jobs as a coordinator.
Json coordinated_accounts(const State& state, const Viewer& viewer) {
  Json list = Json::list();
  if (!viewer.is_known() || viewer.is_operator()) return list;
  for (const auto& [name, is_direct] : acct::coordinated(*state.books, viewer.name))
    if (viewer.may(Action::manage_job, {.account = name})) list.add(name);
  return list;
}

ctld::Replica::Snapshot with_first_jobs(const State& state) {
  auto part = std::make_shared<State>(state);
  part->jobs = {};
  state.jobs.for_each([&](std::uint64_t id, const auto& job) {
    part->jobs.set(id, job);
    return part->jobs.size() < kFirstJobs;
  });
  return part;
}

}  // namespace

struct Feed::Stream {
  Viewer viewer;
  http::Request request;
  Json standbys;
  std::uint64_t checked_ms = io::monotonic_us() / 1000, sent_ms = checked_ms;
  ctld::Replica::Snapshot seen = {};  // null: nothing yet
  bool is_partial = false;            // `seen` has only the first jobs

  /// The client forgets what it has, and gets everything.
  std::string begin_anew(const ctld::Controller& controller) {
    seen.reset();
    is_partial = false;
    return event("begin", Json::object()
                              .set("cluster", controller.config->cluster_name)
                              .set("now", io::now())
                              .set("user", viewer.is_known() ? std::optional(viewer.name) : std::nullopt)
                              .set("operator", viewer.is_operator())
                              .set("administrator", viewer.may(Action::change_cluster))
                              .set("coordinates", coordinated_accounts(*controller.replica.snapshot(), viewer))
                              .set("standbys", standbys)
                              .set("time_zone", time_zone_name())
                              .set("utc_offset", kLocalZone.split(io::now()).tm_gmtoff)
                              .set("proxied", viewer.proof == Proof::proxy)
                              .set("sees_nodes", viewer.may(Action::view_nodes))
                              .set("columns", job_columns()));
  }
};

http::Response Feed::open(const Asked& asked) {
  auto stream = std::make_shared<Stream>(Stream{asked.viewer, asked.request, standbys_json(controller_, asked)});
  return {.type = "text/event-stream",
          .body = stream->begin_anew(controller_),
          .headers = "X-Accel-Buffering: no\r\n",
          .more = [this, stream] { return next(stream); }};
}

/// Streams wake at times of their own, which spreads the writing, but meet at few states, so that they share events.
ctld::Replica::Snapshot Feed::published() {
  const std::uint64_t now_ms = io::monotonic_us() / 1000;
  ctld::Replica::Snapshot state = published_.lock();
  if (state && now_ms - published_ms_ < kPublishMs) return state;
  published_ms_ = now_ms;
  published_ = state = controller_.whole_cluster();
  return state;
}

Feed::Piece Feed::advance(Stream& stream, ctld::Replica::Snapshot state) {
  if (std::exchange(made_for_, state->sequence) != state->sequence) made_.clear();
  const Viewer& viewer = stream.viewer;
  const State* from = stream.seen.get();
  const bool is_partial = from == nullptr && state->jobs.size() > kFirstJobs;
  if (is_partial) state = with_first_jobs(*state);
  Piece& made = made_[{from ? from->sequence : kInfinite64, stream.is_partial,
                       viewer.may(Action::view_job) ? "" : std::to_string(viewer.uid), viewer.may(Action::view_nodes)}];
  if (!made) {
    std::string events = from ? differences(*from, *state, viewer) : differences({}, *state, viewer);
    if (from ? stream.is_partial : !is_partial) events += event("ready", Json::object());
    made = std::make_shared<const std::string>(std::move(events));
  }
  stream.seen = std::move(state);  // here, since the old state may be the last to hold many jobs
  stream.is_partial = is_partial;
  return made;
}

io::Task<Feed::Piece> Feed::next(std::shared_ptr<Stream> stream) {
  if (stream->seen && !stream->is_partial) {
    co_await io::sleep(controller_.loop, kEventMs);
  }
  if (const auto& proxy = controller_.leader_proxy(); proxy.is_withdrawn() || proxy.has_no_quorum())
    co_return nullptr;  // its state may be stale
  const std::uint64_t now_ms = io::monotonic_us() / 1000;
  Viewer& viewer = stream->viewer;
  const bool has_other_role = viewer.is_known() && controller_.actor(viewer.uid).role() != viewer.actor.role();
  if (has_other_role || now_ms - stream->checked_ms >= kRightsMs) {
    stream->checked_ms = now_ms;
    auto identifying = identify(controller_, stream->request,
                                viewer.proof == Proof::signature ? std::optional(viewer.uid) : std::nullopt);
    Result<Viewer> again = co_await identifying;
    if (!again || again->uid != viewer.uid || again->name != viewer.name) co_return nullptr;
    const bool is_same = again->actor.decides_like(viewer.actor);
    viewer = std::move(*again);
    if (!is_same) co_return std::make_shared<const std::string>(stream->begin_anew(controller_));
  }
  const ctld::Replica::Snapshot state = published();
  Piece piece = std::make_shared<const std::string>();
  if (state != stream->seen) {
    auto making = worker_.run([&] { piece = advance(*stream, state); });
    co_await making;
  }
  if (piece->empty() && now_ms - stream->sent_ms >= kSignOfLifeMs) piece = std::make_shared<const std::string>(":\n\n");
  if (!piece->empty()) stream->sent_ms = now_ms;
  co_return piece;
}

}  // namespace flurm::api
