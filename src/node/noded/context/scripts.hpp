// noded/context/scripts.hpp — programs of the administrator that this daemon runs: prolog, epilog, health check, reboot.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "exec/environment.hpp"
#include "exec/trusted_path.hpp"
#include "io/process.hpp"
#include "io/task.hpp"

namespace flurm::noded {

struct ScriptResult {
  int wait_status = 0;  ///< as of wait(2)
  bool timed_out = false;
  std::string output;  ///< the end of what it wrote
};

struct ScriptCall {
  std::string kind;     ///< "prolog", for the log
  std::string program;  ///< absolute path
  std::vector<std::string> argv;
  exec::Environment env;
  std::uint64_t timeout_ms = 0;  ///< 0: no limit
  std::size_t output_max = 4096;
  /// It lasts, within its timeout, until the processes that it has started have closed its output.
  bool waits_for_output = false;
  /// If set, the program starts only after this has succeeded for its process.
  std::function<Result<void>(pid_t)> confine{};
  /// If set, it is called for each process that has started. Its result is released when the process has exited.
  std::function<std::shared_ptr<void>(pid_t)> on_start{};
};

/// Who may change the programs that are run from now on. Loop thread only.
void trust_scripts_of(exec::AlsoTrusted trusted);

/// Runs one program to its end; kills it and its process group when the time is up. A program that cannot be started,
/// or that others can change, counts as one that exited with 127.
io::Task<ScriptResult> run_script(io::Loop& loop, io::ChildWatch& children, ScriptCall call);

/// Runs the programs that the patterns name, a line each (slurm.conf Prolog and Epilog may be globs, and from 24.05 on be
/// there several times): those of one pattern in reverse order, as in Slurm, until one fails. Returns its wait status, or
/// 0. Source: slurm 22.05 src/plugins/prep/script/prep_script_slurmd.c slurmd_script().
io::Task<int> run_scripts(io::Loop& loop, io::ChildWatch& children, std::string pattern, ScriptCall call);

}  // namespace flurm::noded
