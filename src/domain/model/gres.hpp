// model/gres.hpp — generic resources: what a node has of them, what of it is held, and how they are written.
//
// A kind ("gpu") of a node is a pool. Where the node named device files for it, the pool's devices have numbers, from 0
// on, and are told apart in masks, bit 0 of the first word being device 0. A shared kind (mps, shard) divides the
// devices of gpu: its pool has as many devices, each with so many shares, and what is held of it lies on one device.
#pragma once
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "base/slurm_numbers.hpp"

namespace flurm::codec {
class Archive;
}

namespace flurm::model {

namespace gres_flag = flurm::gres_flag;

/// What a node's daemon reports: one record for devices that are alike, in the order of their numbers.
struct GresRecord {
  std::string name, type;
  std::uint64_t count = 0;  // of devices, or for a shared kind of shares on its one device
  std::uint32_t flags = 0;
  std::string cores, links;  // "0-3,8": near which cores; "-1,4": links to each device. Empty: not told
  bool operator==(const GresRecord&) const = default;
};
void fields(codec::Archive& ar, GresRecord& record);

/// The count of a share of what is never used up (Gres=NAME:no_consume:1): as many jobs as ask may have it at once.
/// Nodes are told the same number (slurm 22.05 slurm/slurm.h NO_CONSUME_VAL64).
inline constexpr std::uint64_t kNeverUsedUp = 0xfffffffffffffffd;

/// What one node gives to a job or a step of one kind and type.
struct GresShare {
  std::string name, type;
  std::uint64_t count = 0;
  std::uint32_t device_count = 0;      // that the node has; 0: they are not told apart
  std::vector<std::uint64_t> devices;  // mask of those that are given
  std::vector<std::uint64_t> per_device;  // of a shared kind on several devices; empty: divided evenly
  bool operator==(const GresShare&) const = default;

  /// Of a shared kind: how much lies on the device, and adding to that.
  std::uint64_t shares_on(std::uint32_t device) const;
  void add_shares(std::uint32_t device, std::uint64_t shares);

  /// What nobody else can have meanwhile.
  std::uint64_t used_up() const { return count == kNeverUsedUp ? 0 : count; }
};
void fields(codec::Archive& ar, GresShare& share);
/// What `held` has on a device, of the shared kind of `like`.
std::uint64_t shares_in_use(std::span<const GresShare> held, const GresShare& like, std::uint32_t device);

/// Devices of a pool that are alike.
struct GresGroup {
  std::string type;
  std::uint32_t first = 0, devices = 0;
  std::uint64_t count = 0;           // devices, or shares of the one device
  std::vector<std::uint64_t> cores;  // mask of the cores near them; empty: all
};

struct GresType {
  std::string name;
  std::uint64_t count = 0;
};

struct GresPool {
  std::string name;
  bool shared = false, one_sharing = false;
  bool on_request = false;              // not given to jobs that have the node for themselves, unless they ask for it
  bool never_used_up = false;
  bool count_only = false;              // no device: no core is nearer than others
  std::uint64_t count = 0;              // to be given out
  std::uint32_t devices = 0;            // that are told apart
  bool told_apart = false;              // by type or by cores, too: the numbers of those in use are shown
  std::vector<GresGroup> groups;        // of devices
  std::vector<GresType> types;          // as slurm.conf names them; empty: it names none
  std::vector<std::vector<int>> links;  // between any two devices; empty: not told

  bool has_type(std::string_view type) const;
};

/// mps and shard divide the devices of gpu.
bool is_shared_gres(std::string_view name);

/// One count of a comma list like "gpu:tesla:2,mps:100".
struct GresCount {
  std::string name, type;
  std::uint64_t count = 0;
  bool never_used_up = false;  // "NAME:no_consume:1"
};

/// A node's Gres= as text; what is out of form is left out, and what is in parentheses ignored.
std::vector<GresCount> parse_node_gres(std::string_view text);

/// A job's wish as clients send it: "gres:gpu:tesla:2,gres:mps:100". Parts that are about other resources and counts of
/// 0 are left out. `kinds`: GresTypes. Errors: invalid_gres (out of form, or no such kind).
Result<std::vector<GresCount>> parse_gres_wish(std::string_view text, std::string_view kinds);

/// The pools of a node, one for each of `kinds` in order. `configured`: its Gres=; `reported`: what its daemon did,
/// empty while unknown; `cores`: how many it has.
std::vector<GresPool> gres_pools(std::string_view kinds, std::string_view configured,
                                 std::span<const GresRecord> reported, std::uint32_t cores);

/// What the daemon reported less of than is configured, in Slurm's words; empty when nothing is missing.
/// Source: slurm 22.05 src/common/gres.c _node_config_validate().
std::string gres_shortfall(std::string_view kinds, std::string_view configured, std::span<const GresRecord> reported);

/// What is held of a pool.
struct GresUse {
  std::uint64_t count = 0;
  std::vector<std::uint64_t> on_device;  // of each: 1, or for a shared kind its shares
  std::vector<std::uint64_t> of_type;    // like GresPool::types
};
/// No more is held than there is, in all and of each device.
bool within(const GresUse& use, const GresPool& pool);
/// Adds `share`, which is of the pool's kind.
void add_gres_use(GresUse& use, const GresPool& pool, const GresShare& share);

/// "gpu:tesla:4(S:0-1)" for scontrol show node.
std::string gres_text(std::span<const GresPool> pools, std::uint32_t sockets, std::uint32_t cores_per_socket);
/// "gpu:tesla:1(IDX:0)", of the pool's use, for a client of this protocol version.
std::string gres_used_text(const GresPool& pool, const GresUse& use, std::uint16_t version = 0);
/// "1/4,0/4": used and configured shares of each device of a shared pool, or of those of one type.
std::string shares_text(const GresPool& pool, const GresUse& use, const std::string* type = nullptr);
/// "gpu:tesla:2(IDX:0-1)" or "craynetwork(CNT:2)".
std::string gres_share_text(const GresShare& share);

// Masks of devices.
inline bool has_device(std::span<const std::uint64_t> mask, std::uint32_t device) {
  return device / 64 < mask.size() && (mask[device / 64] >> (device % 64) & 1);
}
void set_device(std::vector<std::uint64_t>& mask, std::uint32_t device);
std::uint32_t device_count(std::span<const std::uint64_t> mask);
/// "0-1,3"; "" for none.
std::string device_list(std::span<const std::uint64_t> mask);

}  // namespace flurm::model
