// exec/task_container.hpp — the files from which an OCI runtime starts one task. The task writes them itself, as the
// user, because its environment is final only after the plugins and task prologs.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "exec/environment.hpp"
#include "exec/identity.hpp"
#include "exec/user_path.hpp"

namespace flurm::codec {
class Archive;
}

namespace flurm::exec {

/// CreateEnvFile: how the variables are terminated.
enum class EnvFile : std::uint8_t { none, nulls, lines };

/// What the containers of a step's tasks have in common.
struct StepContainer {
  /// The rest of config.json after `{"process":{"args":[…],"env":[…],`; empty: no such file is written.
  std::string config_tail;
  std::vector<std::string> arguments;  ///< behind TaskContainer::command
  std::string excluded_env;            ///< EnvExclude
  EnvFile env_file = EnvFile::none;
  std::vector<std::string> runtime_env;
};

struct TaskContainer {
  UserPath directory;  ///< its parent exists
  std::vector<std::string> command;
};

void fields(codec::Archive& ar, StepContainer& m);
void fields(codec::Archive& ar, TaskContainer& m);

/// Removes the NAME=VALUE that match an extended regular expression; none if that is empty. Errors: einval.
Result<void> exclude_variables(std::vector<std::string>& entries, const std::string& expression);

/// Writes the task's directory, enters it if it is a bundle, and replaces `env` with the runtime's.
/// Errors: einval, node_io_error.
Result<void> prepare_container(AsUser user, const StepContainer& step, const TaskContainer& task, Environment& env);

}  // namespace flurm::exec
