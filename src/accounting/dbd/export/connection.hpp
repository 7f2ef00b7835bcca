// dbd/export/connection.hpp — a blocking client of slurmdbd.
#pragma once
#include <memory>
#include <string>
#include "conf/other_conf.hpp"
#include "rpc/client.hpp"

namespace flurm::dbd {

class SlurmdbdConnection {
 public:
  /// Both must outlive it.
  SlurmdbdConnection(const conf::SlurmdbdConf& conf, const auth::Authenticator& authenticator)
      : conf_(conf), authenticator_(authenticator) {}

  /// Connects in the daemon's own protocol version. Errors: einval, another daemon than that of the configuration
  /// has the port; those of rpc::PersistentClient::open().
  Result<void> open();
  /// Connects again: job and node records belong to the cluster that a connection was opened for.
  Result<void> use_cluster(const std::string& cluster);
  std::uint16_t version() const { return version_; }

  /// Errors: error, the daemon rejected it; others, the connection is lost.
  Result<rpc::Response> call(wire::MsgType type, std::string body);
  template <class Message>
  Result<rpc::Response> send(wire::MsgType type, const Message& message) {
    return call(type, codec::pack(message, version_));
  }
  Result<void> commit() { return end_transaction(true); }
  Result<void> roll_back() { return end_transaction(false); }

  /// Whether a controller responds at that address.
  bool reaches_controller(const rpc::Address& address);

 private:
  Result<void> end_transaction(bool commits);

  const conf::SlurmdbdConf& conf_;
  const auth::Authenticator& authenticator_;
  io::Loop loop_;
  std::unique_ptr<rpc::PersistentClient> client_;
  std::uint16_t version_ = 0;
};

}  // namespace flurm::dbd
