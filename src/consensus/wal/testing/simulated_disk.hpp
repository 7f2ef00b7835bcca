// wal/testing/simulated_disk.hpp — a folder on a disk that tears writes, loses what was not synced, fails, fills up and
// rots.
//
// A program's view and the disk are kept apart. Each sector of 512 bytes that was written and not synced, and each
// change of the folder, is kept or lost by itself in a power cut. Equal seeds and equal calls give equal results.
#pragma once
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "wal/files.hpp"

namespace flurm::wal::testing {

class SimulatedDisk final : public Folder {
 public:
  explicit SimulatedDisk(std::uint64_t seed, std::string path = "disk");

  /// What shall happen at a change (write, sync, rename, removal, new file).
  enum class Fault : std::uint8_t {
    crash,  ///< it happens in part, if at all; nothing works from then on until power_cut() or restart()
    error,  ///< it fails, and may have happened in part
  };
  /// In so many changes from now; 0: the next one.
  void plan(Fault fault, std::uint64_t changes);
  void forget_plan() { planned_ = false; }
  bool is_planned() const { return planned_; }
  bool is_down() const { return down_; }

  /// The process ended, the machine did not: everything written can still be read.
  void restart();
  /// Only the disk is left: what was synced, and any part of the rest.
  void power_cut();

  /// No more than this is taken in all. Blocks that a file has stay its own.
  void set_capacity(std::uint64_t bytes) { capacity_ = bytes; }
  std::uint64_t used() const;

  /// Turns one bit over, on the disk. `bit` counts from the file's start.
  void flip(const std::string& name, std::uint64_t bit);
  /// A file's bytes as a program sees them, and putting others there, synced; for tests that need a certain situation.
  std::string bytes(const std::string& name) const;
  void put(const std::string& name, const std::string& bytes);
  /// Calls that have changed something, so far.
  std::uint64_t changes() const { return changes_; }
  std::uint64_t syncs() const { return syncs_; }

  const std::string& path() const override { return path_; }
  Result<std::vector<std::string>> list() override;
  Result<std::unique_ptr<File>> open(const std::string& name, Access access) override;
  Result<void> rename(const std::string& from, const std::string& to) override;
  Result<void> remove(const std::string& name) override;
  Result<void> sync() override;
  Result<std::shared_ptr<void>> lock() override;

 private:
  friend class SimulatedFile;
  struct Content {
    std::string seen, on_disk;
    std::set<std::uint64_t> unsynced;  ///< sectors
  };
  using Names = std::map<std::string, std::shared_ptr<Content>>;
  struct Change {  ///< of the folder; a new file has no `from`, a removal no `to`
    std::string from, to;
    std::shared_ptr<Content> made;
  };

  std::uint64_t random(std::uint64_t below);
  static void apply(const Change& change, Names& names);
  static void store(Content& content, std::uint64_t sector);
  void lose_some(Content& content);
  /// Counts a change. nullopt: go on. Otherwise this change has to fail, after a part of it.
  enum class Verdict : std::uint8_t { good, failing, down };
  Verdict change();
  Result<void> change_folder(const Change& change);
  std::unexpected<Error> failed(const std::string& what) const;

  const std::string path_;
  std::uint64_t random_state_;
  Names seen_, on_disk_;
  std::vector<Change> unsynced_;
  std::uint64_t capacity_ = ~std::uint64_t{0}, changes_ = 0, syncs_ = 0, planned_at_ = 0;
  Fault fault_ = Fault::error;
  bool planned_ = false, down_ = false;
  std::uint64_t life_ = 0;  ///< of the process; files of an earlier one do nothing
  std::weak_ptr<void> lock_;
};

}  // namespace flurm::wal::testing
