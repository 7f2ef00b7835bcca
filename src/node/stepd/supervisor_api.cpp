// stepd/supervisor_api.cpp — what Slurm's programs ask of a supervisor, and what a slurmd orders that has taken the
// node; see exec/slurm_socket.hpp. Each caller is answered in its own release.
#include <arpa/inet.h>
#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "base/slurm_numbers.hpp"
#include "exec/rlimits.hpp"
#include "stepd/names.hpp"
#include "stepd/supervisor.hpp"

namespace flurm::stepd {
namespace {

using exec::append_value;
using exec::SlurmRequest;
using exec::StepStage;
namespace slurm_socket = exec::slurm_socket;

constexpr std::size_t kSlurmRequestMax = 1U << 20;

std::string outcome_of(Errc rc) { return exec::outcome(static_cast<std::int32_t>(rc)); }

/// pam_slurm_adopt joins them in this order. From inside the user namespace it could not join the others.
std::string pass_namespaces(const exec::Fd& mounts, const exec::ProcessNamespaces& others, StepApi::Caller& caller) {
  std::vector<std::pair<int, int>> all{
      {CLONE_NEWNS, mounts.get()}, {CLONE_NEWPID, others.pid.get()}, {CLONE_NEWUSER, others.user.get()}};
  std::erase_if(all, [](const auto& each) { return each.second < 0; });
  std::string response = exec::values(static_cast<int>(all.size()));
  for (std::size_t left = all.size(); const auto& [type, fd] : all) {
    response += exec::values(type) + '\0';
    caller.passed_fds[--left * (sizeof type + 1)] = fd;
  }
  return response;
}

}  // namespace

/// In the spool, above the job's directory, where Slurm's programs look.
void Supervisor::open_api() {
  if (std::exchange(api_opened_, true)) return;
  const std::string spool = launch_.directory.substr(0, launch_.directory.rfind('/') + 1);
  auto api = StepApi::listen(
      spool + exec::slurm_socket_name(launch_.node_name, launch_.key), kSlurmRequestMax,
      [this](StepApi::Caller& caller) { return serve(caller); }, spare_files_.get());
  if (!api) return log_line(api.error().text);  // under flurmnd the step needs it for nothing
  api_.emplace(std::move(*api));
  if (!launch_.pmi && !launch_.pmix) return;
  auto pmi = StepApi::listen(spool + exec::pmi_socket_name(launch_.key), exec::kLinkFrameMax,
                             [this](StepApi::Caller& caller) { return serve_pmi(caller); });
  if (!pmi) return log_line(pmi.error().text);
  pmi_api_.emplace(std::move(*pmi));
}

/// slurmd connects as whoever sent the data.
bool Supervisor::serve_pmi(StepApi::Caller& caller) {
  if (!caller.may_command && caller.uid != launch_.user.uid) return false;
  exec::ValueReader in(caller.received);
  in.value<uid_t>();
  const std::string_view data = in.bytes(ntohl(in.value<std::uint32_t>()));
  if (in.whole()) take_pmi({std::string(data)});
  return !in.whole();
}

bool Supervisor::serve(StepApi::Caller& caller) {
  exec::ValueReader in(caller.received);
  const auto number = in.value<std::int32_t>();
  if (!in.whole()) return true;
  std::optional<std::string> said;
  if (caller.version != 0) {
    said = answer(static_cast<SlurmRequest>(number), in, caller);
  } else if (number >= slurm_socket::kOldestHeard) {
    caller.version = static_cast<std::uint16_t>(std::clamp<int>(number, slurm_socket::kOldest, slurm_socket::kNewest));
    said = exec::values(int{caller.version});
  } else {
    caller.unsent = exec::values(-1);
  }
  if (!in.whole()) return true;
  caller.received.erase(0, caller.received.size() - in.left());
  caller.unsent += said.value_or("");
  return said.has_value();
}

std::optional<std::string> Supervisor::answer(SlurmRequest question, exec::ValueReader& in, StepApi::Caller& caller) {
  const pid_t argument =
      question == SlurmRequest::has_process || question == SlurmRequest::adopt ? in.value<pid_t>() : 0;
  if (!in.whole()) return std::nullopt;
  std::string answer;
  const auto processes = [&] { return tracker_ ? tracker_->pids() : std::vector<pid_t>{}; };
  switch (question) {
    case SlurmRequest::sluid:
      return exec::values(launch_.sluid);
    case SlurmRequest::state:                               // as slurmstepd_state_t
      if (caller.may_command) note_slurmd(caller.version);  // it asks every step when it registers
      if (stage_ == StepStage::starting) return exec::values(1);
      if (stage_ == StepStage::running) return exec::values(2);
      return exec::values(caller.version >= slurm_socket::kCancelledState ? 4 : 3);
    case SlurmRequest::has_process:
      append_value(answer, static_cast<bool>(std::ranges::count(processes(), argument)));
      return answer;
    case SlurmRequest::daemon_pid:
      append_value(answer, getpid());
      return answer;
    case SlurmRequest::tasks:
      append_value(answer, static_cast<std::uint32_t>(tasks_.size()));
      for (std::size_t i = 0; i < tasks_.size(); ++i) {
        const exec::TaskState& task = tasks_[i].state;
        append_value(answer, static_cast<std::int32_t>(i));
        append_value(answer, task.global_id);
        append_value(answer, static_cast<pid_t>(task.pid));
        append_value(answer, task.exited);
        append_value(answer, static_cast<std::int32_t>(task.wait_status));
      }
      return answer;
    case SlurmRequest::processes: {
      const std::vector<pid_t> pids = processes();
      append_value(answer, static_cast<std::uint32_t>(pids.size()));
      for (const pid_t pid : pids) append_value(answer, pid);
      return answer;
    }
    case SlurmRequest::memory_limits:
      append_value(answer, launch_.job_memory_mib != 0 ? launch_.job_memory_mib : launch_.memory_mib);
      if (caller.version < slurm_socket::kOneMemoryLimit) append_value(answer, launch_.memory_mib);
      return answer;
    case SlurmRequest::uid:
      append_value(answer, launch_.user.uid);
      return answer;
    case SlurmRequest::node_rank:
      append_value(answer, launch_.node_rank);
      return answer;
    case SlurmRequest::adopt: {
      // pam_slurm_adopt: a login of the user's, which ends with the job.
      const bool lives = stage_ == StepStage::starting || stage_ == StepStage::running;
      const bool done =
          caller.may_command && tracker_ && launch_.key.step_id == kExternStep && lives && tracker_->adopt(argument);
      adopted_ = adopted_ || done;
      if (done && launch_.limit_adopted) limit_memory_of(argument);
      log_line("process " + std::to_string(argument) + (done ? " adopted" : " not adopted"));
      append_value(answer, done ? 0 : -1);
      return answer;
    }
    case SlurmRequest::x11_display:
      append_value(answer, std::int32_t{x11_ ? x11_->display() : std::uint16_t{0}});
      append_value(answer, x11_ ? static_cast<std::int32_t>(x11_->xauthority().size() + 1) : std::int32_t{0});
      if (x11_) answer.append(x11_->xauthority().c_str(), x11_->xauthority().size() + 1);
      return answer;
    case SlurmRequest::user:
    case SlurmRequest::group:
    case SlurmRequest::host:
      return look_up_name(question, in, caller.version, launch_,
                          [&] { return std::ranges::count(processes(), caller.pid) != 0; });
    case SlurmRequest::name_space:
    case SlurmRequest::name_spaces:
      if (!space_ || !caller.may_command) return exec::values(0);  // the machine's
      if (question == SlurmRequest::name_spaces) return pass_namespaces(space_, namespaces_, caller);
      caller.passed_fds[0] = space_.get();
      return exec::values(space_.get()) + '\0';
    default:
      return caller.may_command ? obey(question, in, caller) : std::nullopt;
  }
}

void Supervisor::limit_memory_of(pid_t login) const {
  if (launch_.memory_mib == 0) return;
  if (!exec::lower_rlimit(RLIMIT_RSS, launch_.memory_mib << 20, login) ||
      (virtual_limit() != 0 && !exec::lower_rlimit(RLIMIT_AS, virtual_limit(), login)))
    log_line("ulimit_pam_adopt: the limits of process " + std::to_string(login) + " cannot be set");
}

std::optional<std::string> Supervisor::obey(SlurmRequest order, exec::ValueReader& in, StepApi::Caller& caller) {
  switch (order) {
    case SlurmRequest::signal:
      return obey_signal(in);
    case SlurmRequest::attach:
      return obey_attach(in, caller.version);
    case SlurmRequest::terminate:
      begin_termination(0);
      return outcome_of(Errc::success);
    case SlurmRequest::suspend:
    case SlurmRequest::resume:
      if (caller.version < slurm_socket::kNoCoreSpec) in.value<std::uint16_t>();
      if (!in.whole()) return std::nullopt;
      return outcome_of(order == SlurmRequest::suspend ? suspend() : resume());
    case SlurmRequest::notify:
      if (const std::string text = in.text(); in.whole()) tell_user(text);
      return exec::values(0);
    case SlurmRequest::reconfigure:
      if (caller.version >= slurm_socket::kConfigurationSent) in.counted();
      if (in.whole()) dismiss_deputy();  // the next one reads the files anew
      return outcome_of(Errc::success);
    case SlurmRequest::usage:
      return relay(caller, std::nullopt);
    case SlurmRequest::completion: {
      exec::RanksEnded ended;
      for (std::uint32_t* each : {&ended.first, &ended.last, &ended.wait_status}) *each = in.value<std::uint32_t>();
      bool for_manager = false;
      if (caller.version >= slurm_socket::kStepManager) {
        in.value<std::uint32_t>();
        for_manager = in.value<std::uint8_t>() != 0;
      }
      ended.usage = in.counted();
      if (!in.whole() || for_manager) return std::nullopt;
      return relay(caller, std::move(ended));
    }
    default:
      return std::nullopt;
  }
}

std::optional<std::string> Supervisor::obey_signal(exec::ValueReader& in) {
  exec::StepSignal request;
  request.signal = static_cast<std::uint16_t>(in.value<int>());
  const auto flags = in.value<int>();
  request.details = in.text();
  in.value<uid_t>();
  if (!in.whole()) return std::nullopt;
  request.grace_s = launch_.kill_wait_s;
  if (is_batch() && (flags & kill_flag::job_batch) != 0) request.scope = exec::SignalScope::batch_process;
  if (is_batch() && (flags & kill_flag::full_job) != 0) request.scope = exec::SignalScope::process_group;
  const Errc rc = signal_step(request);
  // slurmd waits only for steps that took its signal, and this one has yet to report its end.
  return outcome_of(rc == Errc::node_job_not_running ? Errc::success : rc);
}

std::optional<std::string> Supervisor::obey_attach(exec::ValueReader& in, std::uint16_t version) {
  if (version >= slurm_socket::kCertificate) in.counted();
  const exec::ValueReader::Address streams = in.address();
  exec::StepAttach request;
  request.client.host = streams.host;
  request.client.io_port = streams.port;
  request.client.message_port = in.address().port;
  request.client.io_key = in.text();
  in.value<uid_t>();
  request.client.version = in.value<std::uint16_t>();
  if (!in.whole()) return std::nullopt;
  if (const Errc rc = attach(request); rc != Errc::success) return exec::values(static_cast<int>(rc));
  std::string answer = exec::values(0, static_cast<std::uint32_t>(tasks_.size()));
  for (const Task& task : tasks_) append_value(answer, task.state.pid);
  for (const Task& task : tasks_) append_value(answer, task.state.global_id);
  for (const Task& task : tasks_) answer += exec::counted_text(task.state.program + '\0');
  return answer;
}

std::optional<std::string> Supervisor::relay(StepApi::Caller& caller, std::optional<exec::RanksEnded> ended) {
  note_slurmd(caller.version);
  if (!call_deputy()) return std::nullopt;
  connections_.back().send(exec::StepFrame::relayed,
                           exec::StepRelayed{caller.number, caller.version, std::move(ended)});
  caller.put_off = true;
  return "";
}

}  // namespace flurm::stepd
