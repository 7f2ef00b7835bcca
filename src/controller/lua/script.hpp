// lua/script.hpp — job_submit.lua or jobcomp.lua, loaded, and asked about one job after the other.
#pragma once
#include <sys/stat.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "jobsubmit/messages.hpp"

struct lua_State;

namespace flurm::lua {

struct Case;

/// Compiles a file without running it. Errors: io; einval, with Lua's message.
Result<void> check_syntax(const std::string& path);

class Script {
 public:
  /// Asks the controller while the script runs.
  using Ask = std::function<std::optional<std::string>(jobsubmit::Ask)>;

  Script(std::string path, std::string cluster_name, Ask ask)
      : path_(std::move(path)), cluster_name_(std::move(cluster_name)), ask_(std::move(ask)) {}

  /// Reads the file first if it has changed. When that does not load, the one before goes on, and the log says so;
  /// without one before, every job is refused.
  jobsubmit::Verdict judge(jobsubmit::Question question);

 private:
  struct Close {
    void operator()(lua_State* state) const;
  };
  using State = std::unique_ptr<lua_State, Close>;

  /// Errors: io; einval, in Lua's words.
  Result<State> load() const;
  /// What is wrong with the newest file; nothing: it is in force.
  std::optional<std::string> refresh();
  bool logs_records() const { return path_.ends_with(jobsubmit::kCompletionScript); }
  jobsubmit::Verdict log_record(Case& now, const std::string& load_error);

  std::string path_, cluster_name_;
  Ask ask_;
  State state_;
  struct stat seen_{};
  bool gres_form_is_unclear_ = false;  // and the log does not say so yet
};

}  // namespace flurm::lua
