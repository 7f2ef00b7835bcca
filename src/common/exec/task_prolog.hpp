// exec/task_prolog.hpp — a prolog whose output changes the task's environment.
#pragma once
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "exec/environment.hpp"

namespace flurm::exec {

/// Runs `program` (a full path, in this process's identity and directory) and acts on the lines it prints, also to standard
/// error: `export NAME=value`, `unset NAME`, `print text` (goes to standard output). Other lines are dropped.
/// Returns its exit code. Errors, for the user: it cannot be run, or a signal ended it. (slurm.conf(5), TaskProlog)
Result<int> run_task_prolog(const std::string& program, Environment& env);

/// The part that reads the lines: returns what is to be printed.
std::string apply_prolog_output(std::string_view output, Environment& env);

}  // namespace flurm::exec
