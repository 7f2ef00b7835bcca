// replica/formats.cpp — see formats.hpp.
#include "replica/formats.hpp"

#include <algorithm>
#include <memory>

#include "base/json_text.hpp"
#include "base/log.hpp"
#include "fmt/format.h"
#include "io/event.hpp"
#include "io/timer.hpp"
#include "transport/bytes.hpp"

namespace flurm::ctld {
namespace {

constexpr std::uint64_t kFormatsPatienceMs = 1000, kLookAgainMs = 500;

std::string pack(const KnownFormats& known) {
  std::string out;
  cluster::put(out, known.oldest);
  cluster::put(out, known.newest);
  return out;
}

/// A later release may say more.
Result<KnownFormats> unpack_formats(std::string_view bytes) {
  if (bytes.size() < 4) return fail(Errc::corrupt, "malformed response ({} bytes)", bytes.size());
  return KnownFormats{cluster::get<std::uint16_t>(bytes, 0), cluster::get<std::uint16_t>(bytes, 2)};
}

io::Task<Result<std::string>> tell(KnownFormats own) { co_return pack(own); }

io::Task<> ask_formats(cluster::Link& link, std::uint64_t member, io::OneShot<Result<std::string>> done) {
  auto call = link.call(member, cluster::CallKind::formats, {}, kFormatsPatienceMs);
  Result<std::string> answer = co_await call;
  done.set(std::move(answer));
}

}  // namespace

Formats::Formats(io::Loop& loop, cluster::Link& link, Replica& replica, std::string version, std::uint16_t newest)
    : loop_(loop), link_(link), replica_(replica), version_(std::move(version)) {
  own_.newest = newest ? std::min(newest, state::kFormat) : state::kFormat;
  link.on_call(cluster::CallKind::formats, [own = own_](std::uint64_t, std::string) { return tell(own); });
}

io::Task<Versions> Formats::versions() {
  // The list of members may be another one when the answers are there.
  const std::vector<cluster::Member> members = link_.members();
  std::vector<io::OneShot<Result<std::string>>> answers;
  for (const cluster::Member& member : members) io::spawn(ask_formats(link_, member.id, answers.emplace_back(loop_)));
  Versions out{.in_use = replica_.format(), .members = {}};
  const io::Deadline deadline = io::Deadline::in_ms(kFormatsPatienceMs + 100);
  for (std::size_t i = 0; i < answers.size(); ++i) {
    MemberVersion row{
        .name = members[i].name, .version = members[i].id == link_.self() ? version_ : "", .formats = {}, .error = {}};
    for (const cluster::Peer& peer : link_.peers())
      if (peer.member.id == members[i].id) row.version = peer.version;
    auto waiting = answers[i].wait(deadline);
    const Result<Result<std::string>> answer = co_await waiting;
    Result<KnownFormats> known = !answer ? fail(answer.error()) : !*answer ? fail((*answer).error()) : unpack_formats(**answer);
    if (known)
      row.formats = *known;
    else
      row.error = known.error().text;
    out.members.push_back(std::move(row));
  }
  co_return out;
}

void Formats::start() { io::spawn(lead(++leadership_epoch_)); }

io::Task<bool> Formats::raise() {
  const std::uint64_t epoch = leadership_epoch_;
  const Versions all = co_await versions();
  std::uint16_t common = own_.newest;
  // A member that does not respond may be of the last release, unless the cluster is new.
  const bool is_new = replica_.snapshot()->settings.cluster_name.empty();
  for (const MemberVersion& member : all.members)
    if (member.formats.newest != 0 || !is_new) common = std::min(common, member.formats.newest);
  common = std::max(common, state::kLastReleaseFormat);
  if (epoch != leadership_epoch_ || common <= replica_.format()) co_return false;
  auto proposing = replica_.propose(state::UseFormat{common});
  const Result<state::Reply> used = co_await proposing;
  if (used) log(Level::info, "cluster.format", {{"in_use", common}});
  co_return used.has_value();
}

Result<void> Formats::check_successor(std::string_view program, unsigned newest) const {
  if (newest >= replica_.format()) return {};
  return fail(Errc::einval, "{} supports state formats up to {}, but the cluster uses format {}", program, newest,
              replica_.format());
}

io::Task<> Formats::lead(std::uint64_t epoch) {
  while (epoch == leadership_epoch_ && replica_.format() < own_.newest) {
    auto raising = raise();
    if (const bool is_raised = co_await raising; is_raised) {
      if (raised_) raised_();
      continue;
    }
    co_await io::sleep(loop_, kLookAgainMs);
  }
}

std::string to_json(const Versions& versions) {
  Json rows = Json::list(), features = Json::object();
  for (const MemberVersion& member : versions.members) {
    Json row = Json::object().set("name", member.name).set("version", member.version);
    rows.add(member.formats.newest ? row.set("formats", Json::list().add(member.formats.oldest).add(member.formats.newest))
                                   : row.set("error", member.error));
  }
  for (const state::Feature& feature : state::features()) features.set(feature.name, feature.since <= versions.in_use);
  return Json::object().set("format", versions.in_use).set("members", rows).set("features", features).text() + "\n";
}

std::string to_text(const Versions& versions) {
  std::string out =
      fmt::format("state format in use: {}\n{:<20} {:<12} {}\n", versions.in_use, "CONTROLLER", "VERSION", "FORMATS");
  for (const MemberVersion& member : versions.members)
    out += fmt::format(
        "{:<20} {:<12} {}\n", member.name, member.version.empty() ? "?" : member.version,
        member.formats.newest ? fmt::format("{} to {}", member.formats.oldest, member.formats.newest) : member.error);
  for (const state::Feature& feature : state::features())
    if (feature.since > versions.in_use)
      out += fmt::format("feature {}: off until all controllers support format {} and StateFormat allows it\n",
                         feature.name, feature.since);
  return out;
}

}  // namespace flurm::ctld
