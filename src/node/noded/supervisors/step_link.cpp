// noded/supervisors/step_link.cpp — see step_link.hpp.
#include "noded/supervisors/step_link.hpp"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <deque>

#include "base/log.hpp"
#include "codec/unpack.hpp"
#include "exec/job_directory.hpp"
#include "exec/plugstack.hpp"
#include "exec/spawn.hpp"
#include "fmt/format.h"

namespace flurm::noded {
namespace {

using exec::StepFrame;

constexpr std::uint64_t kGreetingMs = 30'000, kRequestMs = 20'000;
/// The daemon answers nobody while it waits for a supervisor that it found.
constexpr std::uint64_t kFoundGreetingMs = 2'000;
/// A supervisor that takes nothing still has its step. Beyond this, requests to it fail at once.
constexpr std::size_t kUnsentBytesMax = std::size_t{64} << 20;

/// Only plugins need all of our environment.
std::vector<std::string> supervisor_environment(const exec::StepLaunch& launch) {
  if (launch.spank) return exec::plugin_environment();
  std::vector<std::string> env;
  if (!std::getenv("PATH")) env.emplace_back("PATH=/usr/bin:/bin");
  for (const char* name : {"PATH", "TZ", "SLURM_CONF"})
    if (const char* value = std::getenv(name)) env.push_back(fmt::format("{}={}", name, value));
  return env;
}

/// To a flurmstepd, in frames.
class OwnStep final : public StepLink {
 public:
  OwnStep(io::Loop& loop, io::Stream stream, OnOver on_over)
      : StepLink(loop, std::move(on_over)), stream_(std::move(stream)), greeted_(loop) {}
  void close() override;

 private:
  friend class noded::StepLink;
  using Own = std::shared_ptr<OwnStep>;
  using Reply = io::OneShot<Result<exec::StepReply>>;
  enum class IfLate : std::uint8_t { hang_up, end_it, keep };
  static io::Task<Result<Ptr>> greet(Own link, IfLate if_late = IfLate::hang_up);
  static io::Task<void> end_late(Own link);
  static io::Task<void> read_frames(Own self);
  static io::Task<void> write_frames(Own self);
  io::Task<Result<exec::StepReply>> ask_bytes(exec::StepFrame type, std::string body) override;
  void handle(const exec::StepFrameReader::Frame& frame);
  void end_of_stream();

  io::Stream stream_;
  exec::StepFrameReader reader_{exec::kLinkFrameMax};
  std::deque<Reply> replies_;
  std::deque<std::string> outgoing_;
  std::size_t unsent_bytes_ = 0;  // of these
  io::Event greeted_;
  bool writing_ = false, closed_ = false, is_late_ = false;
  std::function<void()> on_closed_ = [] {};
  SpareSupervisors* spares_ = nullptr;
  bool stays_ = false;
};

/// Through a descriptor: the path may be longer than a socket address.
std::string control_socket(const exec::TrustedDir& directory, std::uint32_t step_id) {
  return directory.descriptor_path(exec::step_file_name(step_id) + ".sock");
}

/// Returns our end of its standard input.
Result<exec::Fd> start_supervisor(const std::string& program, const exec::StepLaunch& launch,
                                  const std::function<void(pid_t)>& started) {
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
    return fail(Errc::node_execve_failed, "socketpair: {}", std::strerror(errno));
  exec::Fd ours(ends[0]), theirs(ends[1]);
  exec::Fd log(fcntl(2, F_DUPFD_CLOEXEC, 3));  // what it says before it can read its orders
  FLURM_TRY(const pid_t pid, exec::spawn({.program = program,
                                          .argv = {exec::supervisor_title(launch.key)},
                                          .env = supervisor_environment(launch),
                                          .stdin_fd = theirs.get(),
                                          .stderr_fd = log.get()}));
  started(pid);
  return ours;
}

}  // namespace

io::Task<Result<StepLink::Ptr>> StepLink::launch(io::Loop& loop, std::string program, SpareSupervisors* spares,
                                                 exec::StepLaunch orders, std::function<void(pid_t)> started,
                                                 OnOver on_over) {
  exec::Fd ours = spares ? spares->take(orders.user.uid) : exec::Fd();
  log(Level::debug, "noded.supervisor",
      {{"job_id", orders.key.job_id}, {"step_id", orders.key.step_id}, {"process", ours ? "spare" : "new"}});
  if (!ours) {
    auto socket = start_supervisor(program, orders, started);
    if (!socket) co_return std::unexpected(socket.error());
    ours = std::move(*socket);
  }
  auto stream = io::adopt_socket(loop, ours.release());
  if (!stream) co_return std::unexpected(stream.error());
  auto link = std::make_shared<OwnStep>(loop, std::move(*stream), std::move(on_over));
  link->spares_ = spares;
  link->state_.key = orders.key;
  link->state_.uid = orders.user.uid;
  link->state_.gid = orders.user.gid;
  link->unsent_bytes_ =
      link->outgoing_.emplace_back(exec::step_frame(StepFrame::launch, codec::pack(orders, exec::kStepProtocol))).size();
  // A batch script that is given up finds its order gone, and does not begin.
  auto greeting = OwnStep::greet(link, orders.key.step_id == kBatchStep ? OwnStep::IfLate::hang_up : OwnStep::IfLate::end_it);
  co_return co_await greeting;
}

io::Task<Result<StepLink::Ptr>> StepLink::connect(io::Loop& loop, std::string directory, exec::StepState wrote,
                                                  OnOver on_over) {
  const auto opened = exec::open_job_directory(directory);
  if (!opened) co_return fail(Errc::communications_connection, "{}", opened.error().text);
  auto connecting = io::connect_unix(loop, control_socket(*opened, wrote.key.step_id), io::Deadline::in_ms(kGreetingMs));
  auto stream = co_await connecting;
  if (!stream) co_return std::unexpected(stream.error());
  auto link = std::make_shared<OwnStep>(loop, std::move(*stream), std::move(on_over));
  link->state_ = std::move(wrote);
  co_return co_await OwnStep::greet(link, OwnStep::IfLate::keep);
}

bool StepLink::listens(const std::string& directory, std::uint32_t step_id) {
  const auto opened = exec::open_job_directory(directory);
  if (!opened) return false;
  const int error = probe_socket(control_socket(*opened, step_id));
  return error == 0 || error == EAGAIN;
}

int probe_socket(const std::string& path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.copy(address.sun_path, sizeof address.sun_path - 1) < path.size()) return ENAMETOOLONG;
  const exec::Fd probe(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  return connect(probe.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) == 0 ? 0 : errno;
}

io::Task<Result<StepLink::Ptr>> StepLink::as_deputy(io::Loop& loop, io::Stream stream, OnOver on_over,
                                                    std::function<void()> on_closed) {
  auto link = std::make_shared<OwnStep>(loop, std::move(stream), std::move(on_over));
  link->on_closed_ = std::move(on_closed);
  return OwnStep::greet(std::move(link));
}

io::Task<Result<StepLink::Ptr>> OwnStep::greet(Own link, IfLate if_late) {
  io::spawn(read_frames(link));
  if (!link->outgoing_.empty()) io::spawn(write_frames(link));
  auto waiting = link->greeted_.wait(io::Deadline::in_ms(if_late == IfLate::keep ? kFoundGreetingMs : kGreetingMs));
  auto greeted = co_await waiting;
  if (greeted && !link->closed_) co_return link;
  if (link->over_) co_return link;  // it failed at once, and said so
  if (!greeted && if_late != IfLate::hang_up) {
    link->is_late_ = true;
    if (if_late == IfLate::end_it)
      io::spawn(end_late(link));
    else
      log(Level::warn, "noded.supervisor_silent", {{"job_id", link->state_.key.job_id}, {"step_id", link->state_.key.step_id}});
    co_return link;
  }
  link->on_over_ = {};
  link->close();
  co_return fail(greeted ? Errc::closed : Errc::timed_out, "the step daemon of job {} did not start",
                 link->state_.key.job_id);
}

/// srun has given up by now. The supervisor may still start tasks, so it stays one of the job's until it has ended them.
io::Task<void> OwnStep::end_late(Own link) {
  const exec::StepKey& key = link->state_.key;
  log(Level::error, "noded.supervisor_late", {{"job_id", key.job_id}, {"step_id", key.step_id}, {"ms", kGreetingMs}});
  auto ending = link->ask(StepFrame::terminate, exec::StepTerminate{});
  (void)co_await ending;
}

io::Task<void> OwnStep::read_frames(Own self) {
  std::array<char, 4096> buffer;
  while (true) {
    auto n = co_await self->stream_.read_some(buffer, io::Deadline::never());
    if (!n || *n == 0) break;
    self->reader_.add({buffer.data(), *n});
    bool corrupt = false;
    while (true) {
      auto frame = self->reader_.next();
      corrupt = !frame;
      if (corrupt || !*frame) break;
      self->handle(**frame);
    }
    if (corrupt) break;
  }
  self->end_of_stream();
}

io::Task<void> OwnStep::write_frames(Own self) {
  self->writing_ = true;
  while (!self->outgoing_.empty()) {
    std::string frame = std::move(self->outgoing_.front());
    self->outgoing_.pop_front();
    self->unsent_bytes_ -= frame.size();
    auto written = co_await self->stream_.write_all(std::move(frame), io::Deadline::never());
    if (!written) {
      self->stream_.close();
      break;
    }
  }
  self->writing_ = false;
}

io::Task<Result<exec::StepReply>> OwnStep::ask_bytes(exec::StepFrame type, std::string body) {
  Own self = std::static_pointer_cast<OwnStep>(shared_from_this());
  if (closed_) co_return fail(Errc::closed, "lost the connection to the step daemon of job {}", state_.key.job_id);
  if (unsent_bytes_ > kUnsentBytesMax)
    co_return fail(Errc::timed_out, "the step daemon of job {} is not reading requests", state_.key.job_id);
  Reply reply(loop_);
  replies_.push_back(reply);
  unsent_bytes_ += outgoing_.emplace_back(exec::step_frame(type, body)).size();
  if (!writing_) io::spawn(write_frames(self));
  auto answered = co_await reply.wait(io::Deadline::in_ms(kRequestMs));
  if (!answered) co_return std::unexpected(answered.error());
  co_return std::move(*answered);
}

void OwnStep::handle(const exec::StepFrameReader::Frame& frame) {
  switch (frame.type) {
    case StepFrame::state:
    case StepFrame::ended: {
      auto state = exec::unpack_state(frame.body);
      if (!state) return;
      state_ = std::move(*state);
      greeted_.set({});
      if (state_.end)
        finish();
      else
        on_change_();
      break;
    }
    case StepFrame::reply: {
      if (replies_.empty()) return;
      Reply reply = replies_.front();
      replies_.pop_front();
      reply.set(codec::unpack<exec::StepReply>(frame.body, state_.protocol));
      break;
    }
    case StepFrame::output:
      if (auto output = codec::unpack<exec::StepOutput>(frame.body, state_.protocol)) output_ = std::move(*output);
      break;
    case StepFrame::stays:
      stays_ = true;
      break;
    case StepFrame::parcel: {
      auto parcel = codec::unpack<exec::StepParcel>(frame.body, state_.protocol);
      if (!parcel) return;
      if (on_parcel_)
        on_parcel_(std::move(*parcel));
      else
        early_parcels_.push_back(std::move(*parcel));
      break;
    }
    case StepFrame::relayed: {
      auto request = codec::unpack<exec::StepRelayed>(frame.body, state_.protocol);
      if (!request) return;
      if (on_relayed_)
        on_relayed_(std::move(*request));
      else
        early_relayed_.push_back(std::move(*request));
      break;
    }
    default:
      break;
  }
}

void StepLink::on_parcel(OnParcel fn) {
  on_parcel_ = std::move(fn);
  for (exec::StepParcel& parcel : std::exchange(early_parcels_, {})) on_parcel_(std::move(parcel));
}

void StepLink::on_relayed(OnRelayed fn) {
  on_relayed_ = std::move(fn);
  for (exec::StepRelayed& request : std::exchange(early_relayed_, {})) on_relayed_(std::move(request));
}

void OwnStep::end_of_stream() {
  closed_ = true;
  stream_.close();
  for (Reply& reply : std::exchange(replies_, {}))
    reply.set(fail(Errc::closed, "lost the connection to the step daemon"));
  const bool greeted = greeted_.is_set() || is_late_;
  greeted_.set({});
  if (greeted) finish();
  on_closed_();
}

void StepLink::finish() {
  if (std::exchange(over_, true)) return;
  if (OnOver on_over = std::exchange(on_over_, {})) loop_.defer(std::move(on_over));
}

void OwnStep::close() {
  over_ = true;
  // A request without its answer would reach the next step.
  if (spares_ && stays_ && replies_.empty() && stream_.is_open())
    spares_->keep(state_.uid, exec::Fd(fcntl(stream_.fd(), F_DUPFD_CLOEXEC, 3)));
  stream_.close();
}

}  // namespace flurm::noded
