// noded/resources/held_devices.hpp — keeps the node's list of GRES devices while jobs hold indexes into it.
//
// gres.conf can give an index to another device file, which no controller can see. The list in use is also saved in the
// spool, because the files may be edited while the daemon is stopped.
#pragma once
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "noded/resources/gres.hpp"

namespace flurm::noded {

/// Whether each index of `before` means the same device files in `after`, which may be null.
bool keeps_device_indexes(const GresKind& before, const GresKind* after);

class HeldDevices {
 public:
  /// Takes over the list of an earlier daemon of this boot.
  void load(const std::string& spool);
  /// Errors: io.
  Result<void> save(const std::string& spool) const;

  /// Replaces `resources` with the list in use if it renumbers a kind for which `is_held`. Returns whether it did.
  bool keep(NodeResources& resources, const std::function<bool(const GresKind&)>& is_held);
  /// What the last keep() has replaced.
  std::optional<NodeResources> take_postponed() { return std::exchange(postponed_, std::nullopt); }
  /// Whether keep() would now accept what it has replaced.
  bool is_released(const std::function<bool(const GresKind&)>& is_held) const {
    return postponed_ && !renumbers(*postponed_, is_held);
  }

 private:
  bool renumbers(const NodeResources& resources, const std::function<bool(const GresKind&)>& is_held) const;

  NodeResources in_use_;
  std::optional<NodeResources> postponed_;
};

}  // namespace flurm::noded
