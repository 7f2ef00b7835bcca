// daemon/sack_server.hpp — with AuthType=auth/slurm users' programs get their credentials from a daemon of their
// machine, over this socket (auth/sack.hpp). Who asks, the kernel says; nobody gets one for somebody else.
#pragma once
#include <memory>
#include <string>

#include "auth/tokens.hpp"
#include "auth/users.hpp"
#include "io/loop.hpp"
#include "io/stream.hpp"
#include "io/timer.hpp"

namespace flurm::daemon {

/// /run/<folder>/sack.socket, where Slurm's clients look: "slurmctld", "slurmdbd", "slurm" of a node. SLURM_SACK_SOCKET
/// names another one, for clients as well.
std::string sack_socket(const std::string& folder);

class SackServer {
 public:
  /// Several daemons of one machine may share a path: one serves it, and when that has ended another does.
  /// `tokens` and `users` must outlive the server and what it is asked.
  SackServer(io::Loop& loop, const auth::Tokens& tokens, auth::Users& users, std::string path);
  SackServer(const SackServer&) = delete;
  SackServer& operator=(const SackServer&) = delete;

  struct State;

 private:
  void listen();

  std::shared_ptr<State> state_;
  std::string path_;
  std::unique_ptr<io::Listener> listener_;
  io::Timer again_;
  bool told_ = false;
};

/// Null where the site's credentials are MUNGE's, or AuthInfo has disable_sack.
std::unique_ptr<SackServer> serve_sack(io::Loop& loop, const auth::Authenticator& authenticator, auth::Users& users,
                                       const std::string& folder);

}  // namespace flurm::daemon
