// wal/testing/simulated_disk.cpp — see simulated_disk.hpp.
#include "wal/testing/simulated_disk.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

namespace flurm::wal::testing {
namespace {

constexpr std::size_t kSector = 512;

}  // namespace

class SimulatedFile final : public File {
 public:
  SimulatedFile(SimulatedDisk& disk, std::string name, std::shared_ptr<SimulatedDisk::Content> content)
      : disk_(disk), name_(std::move(name)), content_(std::move(content)), life_(disk.life_) {}

  Result<std::size_t> read(std::uint64_t offset, char* to, std::size_t size) override {
    if (is_gone()) return disk_.failed(name_);
    const std::string& seen = content_->seen;
    const std::size_t have = offset < seen.size() ? std::min<std::size_t>(size, seen.size() - offset) : 0;
    std::copy_n(seen.begin() + static_cast<std::ptrdiff_t>(std::min<std::size_t>(offset, seen.size())), have, to);
    return have;
  }

  Result<void> write(std::uint64_t offset, std::string_view bytes) override {
    if (is_gone()) return disk_.failed(name_);
    auto verdict = disk_.change();
    if (verdict == SimulatedDisk::Verdict::down) return disk_.failed(name_);
    const std::uint64_t end = offset + bytes.size(), has = content_->seen.size();
    if (const std::uint64_t more = end > has ? end - has : 0; more > 0 && disk_.used() + more > disk_.capacity_) {
      verdict = SimulatedDisk::Verdict::failing;
      const std::uint64_t room = disk_.capacity_ > disk_.used() ? disk_.capacity_ - disk_.used() : 0;
      bytes = bytes.substr(0, has + room > offset ? has + room - offset : 0);
    }
    // A short write ends with a sector, as file systems fill whole blocks.
    if (verdict != SimulatedDisk::Verdict::good)
      bytes = bytes.substr(0, disk_.random(bytes.size() / kSector + 1) * kSector);
    put(offset, bytes);
    if (verdict != SimulatedDisk::Verdict::good) return disk_.failed(name_);
    return {};
  }

  Result<void> write_synced(std::uint64_t offset, std::string_view bytes) override {
    FLURM_TRY_VOID(write(offset, bytes));
    return sync();
  }

  Result<void> sync() override {
    if (is_gone()) return disk_.failed(name_);
    const auto verdict = disk_.change();
    if (verdict == SimulatedDisk::Verdict::down) return disk_.failed(name_);
    if (verdict == SimulatedDisk::Verdict::failing) {
      // As Linux does it: some sectors are written, and the others are taken for written, too.
      if (!disk_.down_) disk_.lose_some(*content_);
      return disk_.failed(name_);
    }
    ++disk_.syncs_;
    for (const std::uint64_t sector : content_->unsynced) SimulatedDisk::store(*content_, sector);
    content_->unsynced.clear();
    return {};
  }

  Result<std::uint64_t> size() override {
    if (is_gone()) return disk_.failed(name_);
    return content_->seen.size();
  }

 private:
  bool is_gone() const { return disk_.down_ || life_ != disk_.life_; }

  void put(std::uint64_t offset, std::string_view bytes) {
    if (bytes.empty()) return;
    const std::uint64_t end = offset + bytes.size();
    if (content_->seen.size() < end) content_->seen.resize(end);
    std::memcpy(content_->seen.data() + offset, bytes.data(), bytes.size());
    for (std::uint64_t sector = offset / kSector; sector * kSector < end; ++sector) content_->unsynced.insert(sector);
  }

  SimulatedDisk& disk_;
  const std::string name_;
  const std::shared_ptr<SimulatedDisk::Content> content_;
  const std::uint64_t life_;
};

SimulatedDisk::SimulatedDisk(std::uint64_t seed, std::string path) : path_(std::move(path)), random_state_(seed) {}

/// splitmix64.
std::uint64_t SimulatedDisk::random(std::uint64_t below) {
  std::uint64_t z = (random_state_ += 0x9E3779B97F4A7C15);
  z = (z ^ (z >> 30)) * 0xBF58476D1CE4E5B9;
  z = (z ^ (z >> 27)) * 0x94D049BB133111EB;
  return (z ^ (z >> 31)) % below;
}

std::unexpected<Error> SimulatedDisk::failed(const std::string& what) const {
  return fail(Errc::io, "{}/{}: {}", path_, what, down_ ? "the machine is down" : "simulated failure");
}

void SimulatedDisk::plan(Fault fault, std::uint64_t changes) {
  planned_ = true;
  fault_ = fault;
  planned_at_ = changes_ + changes;
}

SimulatedDisk::Verdict SimulatedDisk::change() {
  if (down_) return Verdict::down;
  if (const std::uint64_t number = changes_++; !planned_ || number < planned_at_) return Verdict::good;
  planned_ = false;
  down_ = fault_ == Fault::crash;
  return Verdict::failing;
}

void SimulatedDisk::store(Content& content, std::uint64_t sector) {
  const std::uint64_t begin = sector * kSector, end = std::min<std::uint64_t>(begin + kSector, content.seen.size());
  if (begin >= end) return;
  if (content.on_disk.size() < end) content.on_disk.resize(end);
  std::memcpy(content.on_disk.data() + begin, content.seen.data() + begin, end - begin);
}

void SimulatedDisk::lose_some(Content& content) {
  const std::uint64_t kept = random(4);  // in four: none, some, many
  for (const std::uint64_t sector : content.unsynced)
    if (random(3) < kept) store(content, sector);
  content.unsynced.clear();
}

void SimulatedDisk::apply(const Change& change, Names& names) {
  std::shared_ptr<Content> content = change.made;
  if (!content) {
    const auto from = names.find(change.from);
    if (from == names.end()) return;  // its making was lost
    content = from->second;
    names.erase(from);
  }
  if (!change.to.empty()) names[change.to] = std::move(content);
}

void SimulatedDisk::restart() {
  down_ = planned_ = false;
  ++life_;
  lock_.reset();
}

void SimulatedDisk::power_cut() {
  restart();
  for (const Change& change : unsynced_)
    if (random(2) == 0) apply(change, on_disk_);
  unsynced_.clear();
  std::set<Content*> cut;  // those of removed files count, too, if the removal was lost
  for (const auto& [name, content] : on_disk_) {
    if (!cut.insert(content.get()).second) continue;
    lose_some(*content);
    content->seen = content->on_disk;
  }
  seen_ = on_disk_;
}

std::uint64_t SimulatedDisk::used() const {
  std::uint64_t sum = 0;
  for (const auto& [name, content] : seen_) sum += content->seen.size();
  return sum;
}

void SimulatedDisk::flip(const std::string& name, std::uint64_t bit) {
  Content& content = *seen_.at(name);
  for (std::string* bytes : {&content.seen, &content.on_disk})
    if (bit / 8 < bytes->size()) (*bytes)[bit / 8] = static_cast<char>((*bytes)[bit / 8] ^ (1 << (bit % 8)));
}

std::string SimulatedDisk::bytes(const std::string& name) const {
  const auto found = seen_.find(name);
  return found == seen_.end() ? std::string() : found->second->seen;
}

void SimulatedDisk::put(const std::string& name, const std::string& bytes) {
  auto content = std::make_shared<Content>(Content{bytes, bytes, {}});
  seen_[name] = on_disk_[name] = std::move(content);
}

Result<std::vector<std::string>> SimulatedDisk::list() {
  if (down_) return failed("");
  std::vector<std::string> names;
  for (const auto& [name, content] : seen_) names.push_back(name);
  return names;
}

Result<std::unique_ptr<File>> SimulatedDisk::open(const std::string& name, Access access) {
  if (down_) return failed(name);
  if (access == Access::create) FLURM_TRY_VOID(change_folder({"", name, std::make_shared<Content>()}));
  const auto found = seen_.find(name);
  if (found == seen_.end()) return fail(Errc::io, "{}/{}: no such file", path_, name);
  return std::make_unique<SimulatedFile>(*this, name, found->second);
}

Result<void> SimulatedDisk::change_folder(const Change& change) {
  if (down_) return failed(change.from + change.to);
  const Verdict verdict = this->change();
  if (verdict == Verdict::good || random(2) == 0) {
    apply(change, seen_);
    unsynced_.push_back(change);
  }
  if (verdict != Verdict::good) return failed(change.from + change.to);
  return {};
}

Result<void> SimulatedDisk::rename(const std::string& from, const std::string& to) {
  if (!seen_.contains(from)) return fail(Errc::io, "{}/{}: no such file", path_, from);
  return change_folder({from, to, nullptr});
}

Result<void> SimulatedDisk::remove(const std::string& name) { return change_folder({name, "", nullptr}); }

Result<void> SimulatedDisk::sync() {
  if (change() != Verdict::good) return failed("");
  for (const Change& change : unsynced_) apply(change, on_disk_);
  unsynced_.clear();
  return {};
}

Result<std::shared_ptr<void>> SimulatedDisk::lock() {
  if (!lock_.expired()) return fail(Errc::einval, "{} is in use by another process", path_);
  auto handle = std::make_shared<int>();
  lock_ = handle;
  return std::shared_ptr<void>(handle);
}

}  // namespace flurm::wal::testing
