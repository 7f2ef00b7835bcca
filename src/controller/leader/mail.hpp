// leader/mail.hpp — tells a user by MailProg what became of a job.
#pragma once
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "conf/config.hpp"
#include "exec/environment.hpp"
#include "exec/spawn.hpp"
#include "model/job.hpp"

namespace flurm::ctld {

/// "Slurm Job_id=12 Name=x Ended, Run time 00:00:03, COMPLETED, ExitCode 0"
/// (slurm 22.05 src/slurmctld/agent.c mail_job_info()).
std::string mail_subject(const model::Job& job, std::uint16_t event, TimeS now);

/// Whether each name in the list, with commas or blanks between, is a mail address or the name of a user. Nothing else
/// becomes an argument of MailProg, where "--exec=…" is an option and "|…" or "/…" a program or a file. Names of other
/// services ("telegram:123") are for a site's own MailProg.
bool names_recipients(std::string_view list);

/// Runs a program and waits for its end; one that takes longer is killed with all its children. For worker threads.
/// Errors: node_execve_failed, timed_out.
Result<void> run_and_wait(const exec::SpawnSpec& spec, int patience_ms);

/// Who gets the mails of a job without --mail-user: its user, at MailDomain.
std::string default_recipient(const conf::Config& config, const std::string& user);

/// Runs MailProg with the subject and the recipient, and waits for its end, 30 s at most: for worker threads. Errors:
/// einval (see names_recipients()), node_execve_failed, timed_out. `environment`: what describes the job.
Result<void> mail_user(const conf::Config& config, const model::Job& job, std::uint16_t event, TimeS now,
                       exec::Environment environment);

}  // namespace flurm::ctld
