// leader/programs/mail.cpp — see mail.hpp.
#include "leader/programs/mail.hpp"

#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "base/utf8.hpp"
#include "base/words.hpp"
#include "conf/lines.hpp"
#include "conf/values.hpp"
#include "exec/memory_file.hpp"
#include "exec/run_program.hpp"
#include "exec/spawn.hpp"
#include "io/reap.hpp"
#include "recovery/cause.hpp"
#include "recovery/idle_gpus.hpp"
#include "state/jobs/mail.hpp"

namespace flurm::ctld {
namespace {

constexpr int kMailPatienceMs = 30'000;

std::string_view verb(std::uint16_t event) {
  switch (event) {
    case model::mail_bit::begin:
      return "Began";
    case model::mail_bit::end:
      return "Ended";
    case model::mail_bit::fail:
      return "Failed";
    case model::mail_bit::requeue:
      return "Requeued";
    case model::mail_bit::stage_out:
      return "StageOut/Teardown";
    case model::mail_bit::time_100:
      return "Reached time limit";
    case model::mail_bit::time_90:
      return "Reached 90% of time limit";
    case model::mail_bit::time_80:
      return "Reached 80% of time limit";
    case model::mail_bit::time_50:
      return "Reached 50% of time limit";
    case model::mail_bit::invalid_dependency:
      return "Invalid dependency";
    case model::mail_bit::idle_gpus:
      return "Idle GPUs";
    default:
      return "Changed";
  }
}

std::string ending(const model::Job& job) {
  const auto base = model::job_state_name({job.state.base, 0});
  if (WIFEXITED(job.exit_code)) return fmt::format(", {}, ExitCode {}", base, WEXITSTATUS(job.exit_code));
  return fmt::format(", {}", base);
}

/// How the tasks of an array ended. Source: slurm 22.05 src/slurmctld/agent.c _set_job_term_info().
std::string ending_of_tasks(const model::Job& job) {
  const int least = static_cast<int>(job.array->least_status), worst = static_cast<int>(job.array->worst_status);
  const std::string requeued = job.array->task_requeued ? ", with requeued tasks" : "";
  if (WIFSIGNALED(worst)) return fmt::format(", Mixed, MaxSignal [{}]{}", WTERMSIG(worst), requeued);
  if (!WIFEXITED(least)) return fmt::format(", Mixed, MaxExitCode [{}]{}", WEXITSTATUS(worst), requeued);
  const bool mixed = WEXITSTATUS(least) == 0 && WEXITSTATUS(worst) > 0;
  return fmt::format(", {}, ExitCode [{}-{}]{}", mixed ? "Mixed" : model::job_state_name({job.state.base, 0}),
                     WEXITSTATUS(least), WEXITSTATUS(worst), requeued);
}

/// What Slurm's words in the subject do not show.
std::string cause_of_end(const model::Job& job, std::uint16_t event, const model::Attempt* attempt) {
  using model::Outcome;
  const Outcome cause = attempt ? recovery::named_cause(job, attempt->outcome) : recovery::named_cause(job);
  const bool is_requeue = event == model::mail_bit::requeue;
  if (const std::string_view decision = recovery::granted_run(attempt); is_requeue && !decision.empty())
    return fmt::format(": {} after {}", conf::lower(decision.substr(0, decision.find_first_of(",."))),
                       model::outcome_name(attempt->outcome));
  if (job.outcome == Outcome::stall) return ": stalled";
  const bool is_hidden = is_requeue || cause == Outcome::idle_gpus || cause != job.outcome;
  return cause != Outcome::none && is_hidden ? fmt::format(": {}", model::outcome_name(cause)) : "";
}

constexpr std::uint16_t kTellsRunTime =
    model::mail_bit::end | model::mail_bit::fail | model::mail_bit::requeue | model::mail_bit::any_time;

std::string duration_text(std::int64_t seconds) { return conf::time_text(static_cast<std::uint32_t>(seconds)); }

/// What the subject says, for programs that write mails of their own. Source: slurm 22.05 src/slurmctld/agent.c.
void describe_event(const model::Job& job, std::uint16_t event, TimeS now, exec::Environment& env) {
  namespace bit = model::mail_bit;
  // The command that asks for one of these mails may also end the job.
  const model::JobBase base = event & bit::any_time                              ? model::JobBase::running
                              : event & (bit::invalid_dependency | bit::requeue) ? model::JobBase::pending
                                                                                 : job.state.base;
  env.set("SLURM_JOB_STATE", model::job_state_name({base, 0}));
  env.set("SLURM_JOB_MAIL_TYPE", verb(event));
  if (event == bit::begin && job.start_time)
    env.set("SLURM_JOB_QUEUED_TIME", duration_text(job.start_time - job.submit_time));
  if (event & kTellsRunTime) env.set("SLURM_JOB_RUN_TIME", duration_text(job.run_time(now)));
  if (event != bit::end && event != bit::fail) return;
  const bool of_all_tasks = state::shares_mails(job);
  const int worst = static_cast<int>(of_all_tasks ? job.array->worst_status : job.exit_code);
  if (of_all_tasks && WIFSIGNALED(worst)) return env.set("SLURM_JOB_TERM_SIGNAL_MAX", std::to_string(WTERMSIG(worst)));
  env.set("SLURM_JOB_EXIT_CODE_MAX", std::to_string(WIFEXITED(worst) ? WEXITSTATUS(worst) : 0));
  if (of_all_tasks && WIFEXITED(job.array->least_status))
    env.set("SLURM_JOB_EXIT_CODE_MIN", std::to_string(WEXITSTATUS(job.array->least_status)));
}

std::string mail_program(const conf::Config& config) {
  if (!config.mail_prog.empty()) return config.mail_prog;
  return access("/bin/mail", X_OK) == 0 ? "/bin/mail" : "/usr/bin/mail";
}

/// Whether "--" ends its options. For s-nail, which is "mail" on many machines, options of another program follow then,
/// and a site's own script may take its third argument for the recipient.
bool knows_end_of_options(const std::string& program) {
  std::error_code error;
  const std::string name = std::filesystem::canonical(program, error).filename();
  return name == "mail.mailutils" || name == "bsd-mailx";
}

}  // namespace

std::string mail_subject(const model::Job& job, std::uint16_t event, TimeS now, const model::Attempt* attempt) {
  namespace bit = model::mail_bit;
  if (state::shares_mails(job) && event != bit::idle_gpus) {
    const bool ended = event == bit::end || event == bit::fail;
    return fmt::format("Slurm Array Summary Job_id={}_* ({}) Name={} {}{}", job.array->array_job.v, job.id.v,
                       job.request->name, verb(event), ended ? ending_of_tasks(job) : "");
  }
  const std::string name = job.array && job.array->task != kNoVal32
                               ? fmt::format("{}_{} ({})", job.array->array_job.v, job.array->task, job.id.v)
                               : fmt::format("{}", job.id.v);
  std::string out = fmt::format(
      "Slurm {} Name={} {}", job.array && job.array->task != kNoVal32 ? "Array Task Job_id=" + name : "Job_id=" + name,
      job.request->name, verb(event));
  if (event == bit::begin) out += ", Queued time " + duration_text(job.start_time - job.submit_time);
  if (event & kTellsRunTime) out += ", Run time " + duration_text(job.run_time(now));
  if (event == bit::end || event == bit::fail) out += ending(job);
  if (event & (bit::end | bit::fail | bit::requeue)) out += cause_of_end(job, event, attempt);
  if (event == bit::idle_gpus && job.recovery) out += ": " + recovery::idle_gpu_warning(job.recovery->idle_gpus, now);
  return out;
}

std::string mail_body(std::string_view report) {
  constexpr std::size_t kLineBytesMax = 900, kBytesMax = 256 << 10;
  std::string body;
  while (!report.empty() && body.size() < kBytesMax) {
    std::size_t size = std::min(report.find('\n'), report.size());
    const bool is_wrapped = size > kLineBytesMax;
    if (is_wrapped) size = kLineBytesMax;
    for (int i = 0; is_wrapped && i < 3 && (report[size] & 0xc0) == 0x80; ++i) --size;  // between characters
    const std::string line = printable(report.substr(0, size));
    body += (line.starts_with('~') || line.starts_with('.') ? " " : "") + line + "\n";
    report.remove_prefix(std::min(size + (is_wrapped ? 0 : 1), report.size()));
  }
  return report.empty() ? body : body + "...\n";
}

Result<void> run_and_wait(const exec::SpawnSpec& spec, int patience_ms) {
  FLURM_TRY_VOID(
      exec::run_program(spec, {.timeout_ms = static_cast<std::uint64_t>(patience_ms), .reap = io::reap_when_dead}));
  return {};
}

Result<void> send_mail(const conf::Config& config, std::string to, const MailText& text,
                       exec::Environment environment) {
  if (!names_recipients(to))
    return fail(Errc::einval, "invalid mail address: {}", to);  // of a job that an earlier release took
  exec::SpawnSpec spec;
  spec.program = mail_program(config);
  FLURM_TRY(const exec::Fd body, exec::sealed_file("mail", mail_body(text.body)));
  spec.stdin_fd = body.get();
  std::string subject = text.subject;  // has the job's name, where a line's end would begin another header
  std::ranges::replace_if(subject, [](char c) { return static_cast<unsigned char>(c) < ' '; }, ' ');
  spec.argv = {spec.program, "-s", std::move(subject)};
  if (knows_end_of_options(spec.program)) spec.argv.push_back("--");
  spec.argv.push_back(std::move(to));
  environment.set("PATH", "/usr/sbin:/usr/bin:/sbin:/bin");
  spec.env = environment.entries();
  return run_and_wait(spec, kMailPatienceMs);
}

Result<void> mail_user(const conf::Config& config, const model::Job& job, std::uint16_t event, TimeS now,
                       const MailText& text, exec::Environment environment) {
  std::string to =
      job.request->mail_user.empty() ? default_recipient(config, job.request->user_name) : job.request->mail_user;
  describe_event(job, event, now, environment);
  return send_mail(config, std::move(to), text, std::move(environment));
}

}  // namespace flurm::ctld
