// daemon/authentication.hpp — what AuthType and AuthInfo ask for, made.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "auth/authenticator.hpp"
#include "auth/users.hpp"
#include "conf/options.hpp"
#include "daemon/begin.hpp"

namespace flurm::daemon {

struct AuthenticationSettings {
  std::string type = "auth/munge";          ///< AuthType
  conf::AuthOptions info;                   ///< AuthInfo
  std::string cluster;                      ///< ClusterName
  std::string conf_file;                    ///< keys are beside it
  std::optional<std::uint32_t> slurm_user;  ///< empty: not known yet
  std::uint32_t node_user = 0;              ///< SlurmdUser
};

/// users: learn who senders of messages are, where AuthInfo has use_client_ids; they must outlive it. Null: nobody
/// does.
std::unique_ptr<auth::Authenticator> make_authenticator(const AuthenticationSettings& settings, auth::Users* users);

/// The folder of the socket for users' programs (sack_server.hpp), where there is to be one.
std::vector<Needs::Folder> sack_folders(const std::string& auth_type, const conf::AuthOptions& info,
                                        const std::string& folder);

/// The keys of auth/slurm as they are now; where they cannot be used, those of before stay, and the log says why.
void reread_keys(const auth::Authenticator& authenticator);

/// Makes an authenticator that has users take tokens, or no more, as AuthAltTypes and AuthAltParameters say, with the
/// keys as they are now. What is wrong is logged and stops no daemon: AuthType still works. key_folder: of
/// jwt_hs256.key where no key is named; empty: there is none.
void configure_tokens(const auth::Authenticator& authenticator, const std::string& types, const std::string& parameters,
                      const std::string& key_folder);

/// AuthType where slurm.conf is not known yet: auth/slurm where its key is there, as Slurm's nodes guess.
std::string guess_auth_type(const std::string& conf_file);

}  // namespace flurm::daemon
