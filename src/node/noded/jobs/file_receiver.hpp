// noded/jobs/file_receiver.hpp — files that sbcast and srun --bcast send block by block, written by a process of their owner.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "io/gate.hpp"
#include "noded/context/node_context.hpp"
#include "wire/msg/file_bcast.hpp"

namespace flurm::noded {

class FileReceiver {
 public:
  explicit FileReceiver(NodeContext& node) : node_(node) {}

  /// REQUEST_FILE_BCAST. uid, gid: of who asks. Blocks of a file come one after the other.
  io::Task<Errc> receive(wire::FileBcast block, std::uint32_t uid, std::uint32_t gid);

  /// Where the libraries of the step's program went (srun --bcast --send-libs); empty where none came.
  std::string libraries(std::uint32_t uid, std::uint32_t job_id, std::uint32_t step_id) const;
  /// What was sent to a job that is over.
  void forget(std::uint32_t job_id);

  static constexpr std::size_t kTransfersMax = 256;  ///< of one user
  static constexpr std::int64_t kStalledS = 300;

 private:
  struct Key {
    std::uint32_t uid, job_id;
    std::string path;
    auto operator<=>(const Key&) const = default;
  };
  struct Transfer {
    std::optional<JobHelper> writer;
    std::string signature;  ///< of the credential that was verified for the first block
    std::uint32_t next_block = 1;
    TimeS touched;
    bool busy = false;  ///< the file is being opened, or a block written
  };
  struct LibraryKey {
    std::uint32_t uid, job_id, step_id;
    auto operator<=>(const LibraryKey&) const = default;
  };

  io::Task<Errc> check(const wire::FileBcast& block, std::uint32_t uid, std::uint32_t gid, bool known);
  bool has_ended(const wire::SbcastCred& cred) const;
  io::Task<Result<void>> create(const wire::FileBcast& block, const Key& key, Transfer& transfer);
  io::Task<Result<void>> write(wire::FileBcast block, Transfer& transfer);
  io::Task<Result<std::string>> namespace_base(std::uint32_t job_id);
  std::size_t transfers_of(std::uint32_t uid) const;
  void drop_stalled();

  NodeContext& node_;
  /// These bound the memory for decompressed blocks. Users can stall their own, so `all` is many times a user's share.
  io::FairGate turns_{node_.loop, {.each_user = 4, .all = 64}};
  io::FairGate large_blocks_{node_.loop, {.each_user = 1, .all = 8}};
  std::map<Key, std::shared_ptr<Transfer>> transfers_;
  std::map<LibraryKey, std::string> libraries_;
};

/// The name a file gets in a directory (a path that ends with '/'), which the step's program is started by as well.
std::string broadcast_path(std::string path, std::uint32_t job_id, std::uint32_t step_id, const std::string& node_name);

}  // namespace flurm::noded
