// noded/reporting/controller_client.hpp — the controllers of slurm.conf behind Controllers.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "conf/config.hpp"
#include "noded/context/peers.hpp"
#include "rpc/courier.hpp"
#include "wire/msg/jobacct.hpp"

namespace flurm::noded {

/// Starts with the controller that answered last. The version is found by trying: a controller closes a connection
/// whose version it does not speak, and the newest that is answered stays.
///
/// A controller that is slow to respond is pinged. Only if it does not respond to that while another one does, its
/// requests are abandoned and sent to the other. An overloaded cluster therefore gets no duplicates.
class ControllerClient final : public Controllers {
 public:
  ControllerClient(rpc::Client& client, const conf::Config& config, std::uint32_t slurm_user_id,
                   std::size_t connections_max = rpc::Courier::kConnections);

  /// After a reconfiguration.
  void reset(const conf::Config& config, std::uint32_t slurm_user_id);
  /// The version to try first.
  void begin_with(std::uint16_t version);

  io::Task<Result<std::uint32_t>> ask(Outgoing message) override;
  io::Task<Result<void>> tell(Outgoing message) override;
  io::Task<Result<std::optional<JobRun>>> job_run(std::uint32_t job_id) override;
  io::Task<Result<NodeStatus>> node_status(std::string node_name) override;
  io::Task<Result<NodeStatus>> node_status_with_version(std::string node_name) override;
  /// The answer itself, for requests whose answer is more than a code.
  io::Task<Result<rpc::Response>> call(Outgoing message);

  std::uint16_t version() const { return versions_[version_at_]; }

  /// Called with the TRES of each registration response.
  std::function<void(const std::vector<wire::TresRec>&)> on_tres;

 private:
  rpc::CallOptions options() const;
  io::Task<Result<void>> send(rpc::Address to, Outgoing message);
  io::Task<Result<rpc::Response>> call_watched(rpc::Address to, const Outgoing& message, std::uint16_t version);
  io::Task<Result<rpc::Response>> follow_redirect(rpc::Response response, const Outgoing& message);
  void look_for_stalls();
  io::Task<void> check_stalled(rpc::Address stalled);
  io::Task<bool> serves(rpc::Address controller, std::uint64_t timeout_ms);
  io::Task<bool> can_take_over(rpc::Address controller);

  /// Of a controller that has had requests.
  struct Watch {
    rpc::Address address;
    unsigned requests = 0;  ///< that wait for a response
    std::uint64_t responses = 0;
    std::uint64_t interval_ms = 0;
    io::Deadline check_at{};
    bool is_checking = false;
  };

  rpc::Client& client_;
  rpc::Courier courier_;
  std::vector<rpc::Address> controllers_;
  std::size_t current_ = 0;
  std::vector<std::uint16_t> versions_;  ///< in the order in which they are tried
  std::size_t version_at_ = 0;
  bool version_known_ = false;  ///< the last call was answered in it
  std::uint16_t redirect_version_ = wire::kNewestVersion;  ///< the newest that the target of redirects may accept
  std::string cluster_name_;
  std::uint32_t slurm_user_id_ = 0;
  std::uint64_t timeout_ms_ = 10'000;
  std::map<std::string, Watch> watches_;  ///< by address
  io::Timer stall_timer_{client_.loop(), [this] { look_for_stalls(); }};
};

/// Where the controllers of a configuration listen.
std::vector<rpc::Address> controller_addresses(const conf::Config& config);

}  // namespace flurm::noded
