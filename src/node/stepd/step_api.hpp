// stepd/step_api.hpp — a socket of a step under a name that Slurm's programs look for (exec/slurm_socket.hpp): slurmd,
// `scontrol listpids`, pam_slurm_adopt. Everybody on the machine can connect, and nobody is waited for.
#pragma once
#include <poll.h>

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "exec/fd.hpp"
#include "stepd/spare_files.hpp"

namespace flurm::stepd {

class StepApi {
 public:
  struct Caller {
    exec::Fd fd;
    std::uint64_t number = 0;
    std::uint32_t uid = 0;
    pid_t pid = 0;
    bool may_command = false;   ///< root, or whoever runs the node's daemon
    std::uint16_t version = 0;  ///< that it was told to speak; 0: not yet
    bool put_off = false;       ///< its answer comes through answer()
    std::string received, unsent;
    std::map<std::size_t, int>
        passed_fds;  ///< not owned; each goes with the byte that has so many after it in `unsent`
  };
  /// Takes one request from `received`, if it is whole, and appends to `unsent`. False: the conversation is over.
  using Serve = std::function<bool(Caller&)>;

  /// request_max: bytes, of all unfinished requests of one user. spare: may have a socket for it, or be null.
  /// Errors: io; einval (the path does not fit into an address).
  static Result<StepApi> listen(std::string path, std::size_t request_max, Serve serve, SpareFiles* spare = nullptr);
  StepApi(StepApi&&) = default;
  StepApi& operator=(StepApi&&) = delete;
  /// Takes the name away.
  ~StepApi();
  /// The socket becomes spare; nothing but the destructor may follow.
  void leave_to(SpareFiles& spare) { spare.keep(SpareFiles::Kind::slurm_socket, std::move(listener_), path_); }

  /// Appends what to wait for; handle() gets the same list after poll(2).
  void add_waits(std::vector<pollfd>& waits);
  void handle(const std::vector<pollfd>& waits);

  /// To a caller that was put off, if it is still there. It asks nothing more before it has read that.
  void answer(std::uint64_t number, const std::string& bytes);
  /// Those that were put off will get no answer.
  void hang_up_on_waiting();

 private:
  StepApi(std::string path, exec::Fd listener, std::size_t request_max, Serve serve)
      : path_(std::move(path)), listener_(std::move(listener)), request_max_(request_max), serve_(std::move(serve)) {}
  void accept();
  bool receive(Caller& caller) const;
  bool go_on(Caller& caller);

  std::string path_;
  exec::Fd listener_;
  std::size_t request_max_;
  Serve serve_;
  std::list<Caller> callers_;
  std::uint64_t accepted_ = 0;
  std::size_t first_wait_ = 0;
};

}  // namespace flurm::stepd
