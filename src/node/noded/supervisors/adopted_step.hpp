// noded/supervisors/adopted_step.hpp — a step that a slurmd started: its slurmstepd behind a StepLink.
//
// A slurmstepd has the step's streams and tells srun and the controller by itself. From the daemon it needs orders and
// what other nodes send, in the language of its own release (exec/slurm_socket.hpp). Each has a connection of its own,
// since an open one holds up its exit. The step is over when the socket is gone.
#pragma once
#include <memory>
#include <string>

#include "exec/slurm_socket.hpp"
#include "noded/supervisors/step_link.hpp"
#include "wire/msg/job_complete.hpp"
#include "wire/msg/step_layout.hpp"

namespace flurm::noded {

/// Errors of all that asks: communications_connection, closed, timed_out, corrupt, protocol_version.
class AdoptedStep final : public StepLink {
 public:
  using Ptr = std::shared_ptr<AdoptedStep>;
  /// Null for a step of our own.
  static Ptr of(const StepLink::Ptr& link) { return std::dynamic_pointer_cast<AdoptedStep>(link); }

  AdoptedStep(io::Loop& loop, std::string spool, const std::string& node, const exec::StepKey& key);

  /// Asks whose step it is. One that is there and silent is no error: it is asked again later.
  io::Task<Result<void>> meet();
  /// After meet(). state().end, without a status, says that the slurmstepd left in good order.
  void watch(OnOver on_over);
  /// Of Slurm's protocol; 0: it has not answered yet.
  std::uint16_t version() const { return version_; }

  /// uid: who runs the client. Returns the state with the tasks. Errors also: the step's refusal.
  io::Task<Result<exec::StepState>> attach(exec::StepClient client, std::uint32_t uid);
  /// Usage and number of tasks. Only where JobAcctGatherType is set.
  io::Task<Result<wire::JobStepStat>> usage();
  /// The memory of the step's job on this node. A flurmstepd responds to this too.
  io::Task<Result<std::uint64_t>> job_memory_mib();
  /// Nodes below this one in the step's tree have ended. False: it waits for them no more.
  io::Task<bool> take_completion(wire::StepComplete report);
  /// For its MPI plugin, which listens under `name` in the spool. uid: who sent it.
  io::Task<Result<void>> take_data(std::string name, std::uint32_t uid, std::string data);

  void close() override { over_ = true; }

 private:
  /// Makes a request for the version spoken.
  using Write = std::function<std::string(std::uint16_t)>;
  /// Reads its answer; called anew as long as that is not whole.
  using Read = std::function<void(exec::ValueReader&)>;

  io::Task<Result<exec::StepReply>> ask_bytes(exec::StepFrame type, std::string body) override;
  /// Only to the process that answered first, which must be root's or ours, and not through a link.
  io::Task<Result<io::Stream>> connect_to_slurmstepd(std::string path, io::Deadline deadline);
  io::Task<Result<void>> converse(Write write, Read read);
  io::Task<Errc> order(Write write);
  io::Task<Errc> signal(const exec::StepSignal& request);
  io::Task<Result<exec::StepReply>> deliver(exec::StepSignal request);
  io::Task<Result<exec::StepReply>> notify(std::string text);
  io::Task<Result<exec::StepReply>> query();
  io::Task<void> end(exec::StepTerminate request);
  io::Task<void> follow_suspension();
  io::Task<void> look_until_gone();
  bool process_lives() const;

  std::string spool_, socket_;
  std::uint16_t version_ = 0;
  bool met_ = false, suspension_due_ = false, suspending_ = false;
  std::uint64_t look_pause_ms_;
  io::Event hurried_;
};

}  // namespace flurm::noded
