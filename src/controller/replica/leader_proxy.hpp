// replica/leader_proxy.hpp — what this controller does together with the others: proposals go to whoever leads, and a read
// sees everything that was acknowledged anywhere before it.
//
// Exactly once: a proposal keeps its number (state/session.hpp) through all attempts, whatever became of earlier ones.
// Reads: the leader asks the others whether it still leads, and a follower asks the leader; all reads that come
// meanwhile share the next such round.
#pragma once
#include <cstdint>
#include <functional>
#include <list>
#include <set>
#include <string>
#include <vector>

#include "io/event.hpp"
#include "io/timer.hpp"
#include "replica/replica.hpp"
#include "replica/service_mode.hpp"
#include "transport/link.hpp"

namespace flurm::ctld {

/// Questions between controllers (transport/link.hpp), and their bodies:
///   propose     an encoded entry; answer: u64 index, encoded reply
///   read_index  nothing; answer: u64, an index that has all that was acknowledged before
///   confirm     u64 term; answered when the called member still takes the caller for the leader of that term
using Ask = cluster::CallKind;

/// Loop thread only. Must outlive its calls.
class LeaderProxy {
 public:
  /// Carries a question to a member. Errors of any kind: unknown whether it was heard.
  using Carry = std::function<io::Task<Result<std::string>>(std::uint64_t member, Ask ask, std::string body,
                                                            std::uint64_t timeout_ms)>;
  struct Options {
    std::uint64_t self = 1;             // own member id
    std::uint64_t session = 0;          // drawn at random for each process; never 0
    std::uint64_t patience_ms = 8'000;  // for how long a proposal looks for a leader
  };

  LeaderProxy(io::Loop& loop, replog::Log& log, Replica& replica, Options options, Carry carry);
  /// Over the link, whose calls of the three kinds are answered from now on.
  LeaderProxy(io::Loop& loop, replog::Log& log, Replica& replica, Options options, cluster::Link& link);

  /// Member ids of the others. Called again when members come or go.
  void set_others(std::vector<std::uint64_t> others) { others_ = std::move(others); }

  /// Has the command applied once, through whichever leader there is, and here. Errors: timed_out (it may still be
  /// applied until the next proposal from here is), einval (too large), closed (stopping), io (alone, and the disk
  /// failed).
  io::Task<Result<state::Reply>> propose(state::Command command);
  /// Returns when the replica's snapshot has all that was acknowledged anywhere before the call. Errors: timed_out,
  /// when too few controllers can be reached to know.
  io::Task<Result<void>> fence(io::Deadline deadline);
  enum class Barrier : std::uint8_t {
    current,    ///< the fence stands
    stale,      ///< only for reads: no quorum exists, so the local state may be served
    withdrawn,  ///< the client should try another controller
    failed,
  };
  enum class Access : bool { read, write };
  /// A fence for a client's request. It waits as long as a proposal does, unless the service mode decides.
  io::Task<Barrier> admit(Access access);
  void set_service_mode(ServiceMode mode);
  bool is_withdrawn() const { return mode_ == ServiceMode::withdrawn; }
  bool has_no_quorum() const { return mode_ == ServiceMode::no_quorum; }
  /// While false, a leader that has followers writes no time to the log, so proposals wait.
  void set_clock_checked(bool checked) { is_clock_checked_ = checked; }
  /// Answers another member.
  io::Task<Result<std::string>> answer(std::uint64_t from, Ask ask, std::string body);
  /// Called when this member, as the leader, has applied what another one proposed.
  void on_proposed(std::function<void()> fn) { proposed_ = std::move(fn); }
  /// Attempts end with `closed`, and so do fences.
  void stop();

 private:
  struct Attempt {
    std::uint64_t leader;
    io::OneShot<Result<std::string>> done;
  };
  struct Reader {
    io::Deadline deadline;
    io::Event done;
    std::shared_ptr<bool> has_passed;
  };
  struct Poll;

  io::Task<Result<state::Reply>> propose_among_others(state::Entry entry);
  /// `entry` must live until it ends.
  io::Task<Result<state::Reply>> attempt(state::Entry& entry, io::Deadline deadline);
  /// Asks the leader, and gives up as soon as another one leads.
  io::Task<Result<std::string>> ask_leader(Ask ask, std::string body, std::uint64_t timeout_ms);
  io::Task<> carry_into(std::uint64_t member, Ask ask, std::string body, std::uint64_t timeout_ms,
                        io::OneShot<Result<std::string>> done);
  void watch();
  /// True if the fence stands. Setting `done` ends the wait.
  io::Task<bool> wait_at_fence(io::Deadline deadline, io::Event done);
  io::Task<Result<void>> wait_until_applied(std::uint64_t index, const state::Command& command, io::Deadline deadline);
  io::Task<> serve_readers();
  io::Task<Result<void>> read_round();
  /// A majority takes this member for the leader of its term.
  io::Task<Result<void>> confirm();
  io::Task<> confirm_one(std::uint64_t member, std::string term, std::shared_ptr<Poll> poll);

  io::Loop& loop_;
  replog::Log& log_;
  Replica& replica_;
  const Options options_;
  Carry carry_;
  std::vector<std::uint64_t> others_;
  std::function<void()> proposed_;

  std::uint64_t next_number_ = 1;
  std::set<std::uint64_t> open_;  // numbers of proposals that are under way
  std::list<Attempt> attempts_;
  io::Timer watch_;
  std::vector<Reader> readers_;  // wait for the next round
  bool reading_ = false;
  std::list<io::Event> clients_;  // wait in admit()
  ServiceMode mode_ = ServiceMode::normal;
  std::uint64_t leader_of_mode_ = 0;  // when the mode was chosen
  bool has_been_current_ = false;  // until then, the state may be as old as the last snapshot
  bool is_clock_checked_ = true;
  bool stopping_ = false;
};

}  // namespace flurm::ctld
