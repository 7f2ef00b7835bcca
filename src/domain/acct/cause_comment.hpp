// acct/cause_comment.hpp — the cause of a run's end as a part of its SystemComment, which every sacct can print.
#pragma once
#include <string>
#include <string_view>

namespace flurm::acct {

/// `comment`, followed by "cause=oom" or "cause=oom: Retry 1 of 3."
std::string with_cause(std::string_view comment, std::string_view cause, std::string_view decision);

/// The SystemComment of a record after the controller has reported one. A cause does not replace what an operator has
/// stored with sacctmgr.
std::string merged_comment(const std::string& stored, const std::string& reported);

}  // namespace flurm::acct
