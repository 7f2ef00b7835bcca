// noded/reporting/rpc_peers.hpp — the real ones behind peers.hpp; the controllers are in controller_client.hpp.
#pragma once
#include <functional>
#include <string>

#include "auth/authenticator.hpp"
#include "base/slurm_releases.hpp"
#include "conf/config.hpp"
#include "noded/context/peers.hpp"
#include "rpc/client.hpp"

namespace flurm::noded {

class NodeCredentials final : public CredentialVerifier {
 public:
  NodeCredentials(io::Loop& loop, const auth::Authenticator& authenticator, const std::uint32_t& signer)
      : loop_(loop), authenticator_(authenticator), signer_(signer) {}
  io::Task<Result<void>> verify(std::string signed_bytes, std::string signature) override;
  io::Task<bool> is_available() override;

 private:
  io::Loop& loop_;
  const auth::Authenticator& authenticator_;
  const std::uint32_t& signer_;
};

/// srun and sattach answer each message, so that it is known to have arrived.
class RpcClients final : public StepClients {
 public:
  explicit RpcClients(rpc::Client& client) : client_(client) {}
  io::Task<Result<void>> tell(ClientAddress to, Outgoing message) override;

 private:
  static constexpr int kTries = 3;
  static constexpr std::uint64_t kPauseMs = 100, kConnectMs = 8000;
  rpc::Client& client_;
};

/// A slurmd hears its own release and two or three before it. The version is found by trying, and stays.
class RpcNodes final : public OtherNodes {
 public:
  RpcNodes(rpc::Client& client, std::function<Result<rpc::Address>(const std::string&)> address_of)
      : client_(client), address_of_(std::move(address_of)) {}
  void begin_with(std::uint16_t version) {
    if (wire::supported(version)) version_ = version;
  }
  io::Task<Result<std::uint32_t>> ask(std::string node_name, Outgoing message) override;
  io::Task<Result<TimeS>> read_clock(std::string node_name) override;

 private:
  rpc::Client& client_;
  std::function<Result<rpc::Address>(const std::string&)> address_of_;
  std::uint16_t version_ = wire::kOldestVersion;
};

/// Errors: invalid_node_name.
Result<rpc::Address> node_address(const conf::Config& config, const std::string& name);
/// What a peer does to a version it does not know: it closes without an answer, or says so.
bool may_be_the_version(const Result<rpc::Response>& answer);

}  // namespace flurm::noded
