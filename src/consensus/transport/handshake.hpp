// transport/handshake.hpp — the first thing on every connection: both sides prove that they know the secret, or, where
// there is none, that they run as SlurmUser. The messages and the reasons are in docs/develop/internals/replication.md.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "io/stream.hpp"
#include "io/task.hpp"
#include "replicated_log/transport.hpp"
#include "transport/voucher.hpp"

namespace flurm::cluster {

/// Changes when a message of the link changes its form.
constexpr std::uint16_t kProtocol = 1;

/// What the connection is for once both sides are known.
enum class Purpose : std::uint8_t { log = 1, calls = 2 };

/// What a member proves with.
struct Party {
  std::uint64_t self = 0;
  std::vector<std::uint64_t> others;  ///< whose logs it talks to; calls may come from anybody who knows the secret
  std::string cluster;                ///< digest of the cluster's name
  std::string secret;
  replog::Wire wire = replog::Wire::identified;  ///< the newest form of the log's messages that it knows
  std::optional<Voucher> voucher;         ///< in place of the secret
};

Party make_party(std::uint64_t self, std::vector<std::uint64_t> others, const std::string& cluster_name,
                 std::string secret);

struct Caller {
  std::uint64_t from = 0;
  Purpose purpose{};
  replog::Wire wire{};  ///< the newest that both know
  std::string key = {};  ///< not empty: TLS with this key follows
};

/// The caller's half, on a fresh connection to `to`. Nothing beyond the handshake is read. Errors: eperm (with the
/// reason: what the other side is not), protocol_version, closed, timed_out, io.
/// Returns the newest form of the log's messages that both know. With `key`, it offers to encrypt what follows, and
/// stores the key there if the other side agrees.
io::Task<Result<replog::Wire>> greet(std::shared_ptr<io::Stream> stream, std::shared_ptr<const Party> party, std::uint64_t to,
                                     Purpose purpose, io::Deadline deadline, std::string* key = nullptr);

/// The called side's half. received: what was read already, no more than a hello. Errors as above.
io::Task<Result<Caller>> receive(std::shared_ptr<io::Stream> stream, std::shared_ptr<const Party> party,
                                 io::Deadline deadline, std::string received = {});

}  // namespace flurm::cluster
