// leader/programs/mail.hpp — tells a user by MailProg what became of a job.
#pragma once
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "conf/config.hpp"
#include "exec/environment.hpp"
#include "exec/spawn.hpp"
#include "model/job.hpp"
#include "translate/mail_recipients.hpp"

namespace flurm::ctld {

/// "Slurm Job_id=12 Name=x Ended, Run time 00:00:03, COMPLETED, ExitCode 0"
/// (slurm 22.05 src/slurmctld/agent.c mail_job_info()). `attempt`: of the job's run, if it is recorded.
std::string mail_subject(const model::Job& job, std::uint16_t event, TimeS now,
                         const model::Attempt* attempt = nullptr);

/// The report as a mail program's input: no line is a command, such as "~!" or ".", or too long for SMTP.
std::string mail_body(std::string_view report);

struct MailText {
  std::string subject, body;
};

/// Runs a program and waits for its end; one that takes longer is killed with all its children. For worker threads.
/// Errors: node_execve_failed, timed_out.
Result<void> run_and_wait(const exec::SpawnSpec& spec, int patience_ms);

/// Runs MailProg with the subject and the recipient, and waits for its end, 30 s at most: for worker threads. The body
/// is a file on its standard input, which it need not read. Errors: einval (see names_recipients()), io,
/// node_execve_failed, timed_out.
Result<void> send_mail(const conf::Config& config, std::string to, const MailText& text, exec::Environment environment);
/// The same for an event of a job. `environment`: what describes the job.
Result<void> mail_user(const conf::Config& config, const model::Job& job, std::uint16_t event, TimeS now,
                       const MailText& text, exec::Environment environment);

}  // namespace flurm::ctld
