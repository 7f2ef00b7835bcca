// translate/mail_recipients.hpp — who receives a job's mail.
#pragma once
#include <string>
#include <string_view>

#include "conf/config.hpp"

namespace flurm::ctld {

/// Whether each name in the list, with commas or blanks between, is a mail address or the name of a user. Nothing else
/// becomes an argument of MailProg, where "--exec=…" is an option and "|…" or "/…" a program or a file. Names of other
/// services ("telegram:123") are for a site's own MailProg.
bool names_recipients(std::string_view list);

/// Who gets the mails of a job without --mail-user: its user, at MailDomain.
std::string default_recipient(const conf::Config& config, const std::string& user);

}  // namespace flurm::ctld
