// replica/peer_monitor.cpp — see peer_monitor.hpp.
#include "replica/peer_monitor.hpp"

#include <utility>

#include "io/clock.hpp"

namespace flurm::ctld {
namespace {

constexpr std::uint64_t kReportLifetimeMs = 1000;

io::Task<Result<std::string>> respond_with(Vitals vitals) { co_return vitals.packed(); }

}  // namespace

PeerMonitor::PeerMonitor(cluster::Link& link, std::function<Vitals()> own, std::function<void()> on_first_response)
    : link_(link), own_(std::move(own)), on_first_response_(std::move(on_first_response)) {
  link_.on_call(cluster::CallKind::vitals, [this](std::uint64_t, const std::string&) { return respond_with(own_()); });
}

void PeerMonitor::poll() {
  for (const cluster::Peer& peer : link_.peers())
    if (peer.connected && !known_[peer.member.id].is_asked) io::spawn(ask(peer));
}

std::optional<PeerMonitor::Report> PeerMonitor::report_of(const cluster::Peer& peer) const {
  const auto known = known_.find(peer.member.id);
  if (!peer.connected || known == known_.end() || io::monotonic_ms() - known->second.received_ms > kReportLifetimeMs)
    return std::nullopt;
  return known->second.report;
}

bool PeerMonitor::is_older(const cluster::Peer& peer) const {
  const auto known = known_.find(peer.member.id);
  return peer.connected && known != known_.end() && known->second.is_older;
}

io::Task<> PeerMonitor::ask(cluster::Peer peer) {
  Known& known = known_[peer.member.id];
  known.is_asked = true;
  const std::uint64_t sent_us = io::monotonic_us();
  auto calling = link_.call(peer.member.id, cluster::CallKind::vitals, {}, kReportLifetimeMs);
  const Result<std::string> body = co_await calling;
  const std::uint64_t received_us = io::monotonic_us();
  known.is_asked = false;
  const bool is_first = !report_of(peer) && !known.is_older;
  known.is_older = !body && body.error().code == Errc::not_supported;
  if (!known.is_older) {
    const Result<Vitals> vitals = body ? Vitals::unpacked(*body) : fail(body.error());
    // If this process was stopped meanwhile, it is unknown when the peer read its clock.
    if (!vitals || received_us - sent_us > kReportLifetimeMs * 1000) co_return;
    const auto read_us = static_cast<std::int64_t>((sent_us + received_us) / 2);
    known.report = {*vitals, {vitals->clock_us - read_us}};
    if (vitals->agreed_us != 0) known.report->clock.agreed_us = vitals->agreed_us - read_us;
    known.received_ms = received_us / 1000;
  }
  if (is_first) on_first_response_();
}

}  // namespace flurm::ctld
