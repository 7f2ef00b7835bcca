// replicated_log/log_copy.cpp — see log_copy.hpp.
#include "replicated_log/log_copy.hpp"

#include <algorithm>
#include <utility>

#include "base/log.hpp"
#include "io/clock.hpp"
#include "replicated_log/directory.hpp"
#include "replicated_log/founding.hpp"
#include "replicated_log/shared_directory.hpp"
#include "replicated_log/takeover.hpp"
#include "wal/replay.hpp"

namespace flurm::replog {
namespace {

constexpr std::uint64_t kCopyOverdueMs = 1000, kCopyRetryMs = 1000;
constexpr unsigned kWritesPerTending = 8;
constexpr std::size_t kCopiedEntriesMax = 65'536, kCopiedBytesMax = std::size_t{8} << 20;
constexpr std::size_t kCopiedSnapshotPieceBytes = std::size_t{1} << 20;
constexpr std::uint64_t kPresenceCheckMs = 2000;

/// The last entry that both logs have. nullopt: there is none among those that are in memory.
std::optional<raft::Index> last_common(const wal::Log& copy, const raft::Entries& entries) {
  const raft::Index lowest = std::max(entries.dropped().index, copy.snapshot() ? copy.snapshot()->index : 0);
  for (raft::Index index = std::min(copy.last(), entries.last()); index >= lowest; --index) {
    if (index == 0 || (copy.term(index) && copy.term(index) == entries.term_at(index))) return index;
  }
  return std::nullopt;
}

}  // namespace

struct LogCopy::Files {
  Result<void> open(const Identity& wanted, bool may_create);
  Result<void> start_again();
  Result<void> copy_snapshot_piece();
  Result<void> check_presence();
  void close();

  std::string directory;
  SharedOptions shared;
  wal::Options options;

  Identity identity{};
  std::shared_ptr<wal::Folder> local{}, folder{};
  std::unique_ptr<wal::Log> log{};
  std::unique_ptr<wal::SnapshotReader> reader{};
  std::unique_ptr<wal::SnapshotWriter> writer{};
  bool has_marker = false, needs_tending = true;
  unsigned writes = 0;
  std::uint64_t check_at_ms = 0;
  raft::Place confirmed{};
};

void LogCopy::Files::close() {
  writer.reset();
  reader.reset();
  log.reset();
  confirmed = {};
}

Result<void> LogCopy::Files::open(const Identity& wanted, bool may_create) {
  const std::string path = shared.path + "/" + shared.own_copy;
  FLURM_TRY(local, open_folder(directory, wal::Access::read));
  if (may_create) FLURM_TRY_VOID(open_folder(shared.path, wal::Access::create));
  FLURM_TRY(folder, open_folder(path, may_create ? wal::Access::create : wal::Access::read));
  identity = wanted;
  FLURM_TRY(const std::optional<Mark> mark, read_mark(*folder));
  has_marker = mark && mark->identity == identity && mark->member == options.self;
  if (!has_marker) return start_again();
  auto opened = wal::Log::open(*folder, options);
  if (!opened) return opened.error().code == Errc::corrupt ? start_again() : fail(opened.error());
  log = std::move(*opened);
  return {};
}

Result<void> LogCopy::Files::start_again() {
  close();
  has_marker = false;
  FLURM_TRY_VOID(retire_copy(*folder));
  FLURM_TRY(log, wal::Log::open(*folder, options));
  return {};
}

/// Writes to deleted files succeed.
Result<void> LogCopy::Files::check_presence() {
  const std::string path = shared.path + "/" + shared.own_copy;
  FLURM_TRY(const std::shared_ptr<wal::Folder> present, open_folder(path, wal::Access::read));
  FLURM_TRY(const std::optional<Mark> mark, read_mark(*present));
  if (!mark) return fail(Errc::io, "the files in {} were deleted", path);
  return {};
}

Result<void> LogCopy::Files::copy_snapshot_piece() {
  if (!writer) {
    FLURM_TRY(reader, wal::newest_snapshot(*local, nullptr));
    if (!reader) return fail(Errc::io, "{} has no snapshot", directory);
    if (log->snapshot() && log->snapshot()->index >= reader->id().index) return start_again();
    FLURM_TRY(writer, log->begin_snapshot(reader->id()));
  }
  FLURM_TRY(const std::string piece, reader->read(writer->size(), kCopiedSnapshotPieceBytes));
  FLURM_TRY_VOID(writer->add(piece));
  if (writer->size() < reader->size()) return {};
  // A log whose term is behind that of its snapshot could not be opened.
  if (const raft::Term term = reader->id().term; term > log->vote().term)
    FLURM_TRY_VOID(log->write({.vote = raft::Vote{term, 0}}));
  reader.reset();
  needs_tending = true;
  return log->store_snapshot(std::move(writer));
}

LogCopy::LogCopy(io::Loop& loop, const RaftOptions& options, std::function<void()> on_progress)
    : options_(options),
      on_progress_(std::move(on_progress)),
      files_(std::make_shared<Files>(Files{options.directory, options.shared, wal_options(options)})),
      thread_(loop) {
  files_->options.older_snapshots = 0;
  files_->options.memory_bytes = 0;
}

bool LogCopy::is_required(const raft::Core& core) const {
  // The other one must also be able to see from the copy that it has been removed.
  return !options_.shared.other_copy.empty() &&
         (core.members().list.size() > 1 || confirmed_.index < core.members().since);
}

std::optional<raft::Place> LogCopy::requirement(const raft::Core& core) const {
  return has_lapsed_ && !is_required(core) ? std::nullopt : std::optional(confirmed_);
}

void LogCopy::look(const raft::Core& core, const Identity& identity) {
  const std::uint64_t now_ms = io::monotonic_ms();
  if (is_busy_ && now_ms - busy_since_ms_ > kCopyOverdueMs) {
    has_lapsed_ = true;
    problem_.set({"the copy of the state in StateSaveLocation is out of date: the directory is not responding"});
  }
  if (is_busy_ || now_ms < retry_at_ms_ || core.role() == raft::Role::failed) return;
  Job job = next_job(core, identity);
  if (!job) return;
  is_busy_ = true;
  busy_since_ms_ = now_ms;
  goal_ = core.last();
  const auto result = std::make_shared<Result<void>>();
  thread_.run(
      [files = files_, job = std::move(job), result]() mutable {
        *result = job(*files);
        if (!*result) files->close();
      },
      [this, result] { finish(*result); });
}

void LogCopy::finish(const Result<void>& result) {
  is_busy_ = false;
  confirmed_ = files_->confirmed;
  if (!result) {
    has_lapsed_ = true;
    retry_at_ms_ = io::monotonic_ms() + kCopyRetryMs;
    problem_.set({"the copy of the state in StateSaveLocation is out of date: " + result.error().text});
    if (std::exchange(last_error_, result.error().text) != result.error().text)
      log(Level::error, "replog.copy_failed", {{"error", result.error().text}});
  } else if (confirmed_.index >= goal_ && io::monotonic_ms() - busy_since_ms_ <= kCopyOverdueMs) {
    has_lapsed_ = false;
    last_error_.clear();
    problem_.clear();
  }
  on_progress_();
}

LogCopy::Job LogCopy::next_job(const raft::Core& core, const Identity& identity) {
  if (!files_->log) {
    // If the directory is gone while this one continues alone, it may be an empty mount point that the other cannot
    // see.
    const bool may_create = options_.shared.other_copy.empty() || !continues_alone(core, options_.self);
    return [identity, may_create](Files& files) { return files.open(identity, may_create); };
  }
  if (const std::uint64_t now_ms = io::monotonic_ms(); files_->has_marker && now_ms >= files_->check_at_ms) {
    files_->check_at_ms = now_ms + kPresenceCheckMs;
    return &Files::check_presence;
  }
  Job write = next_write(core);
  const bool lacks_snapshot = core.snapshot() > (files_->log->snapshot() ? files_->log->snapshot()->index : 0);
  if (!lacks_snapshot && !files_->writer && !files_->needs_tending) return write;
  // Each write brings one piece of the rest along, so that neither waits for the other to end.
  return [write = std::move(write), lacks_snapshot](Files& files) mutable -> Result<void> {
    if (write) FLURM_TRY_VOID(write(files));
    if (files.writer || lacks_snapshot) return files.copy_snapshot_piece();
    if (!write || ++files.writes % kWritesPerTending == 0) {
      FLURM_TRY(files.needs_tending, files.log->tend());
    }
    return {};
  };
}

/// Empty: the copy has all entries, or needs a snapshot first.
LogCopy::Job LogCopy::next_write(const raft::Core& core) {
  const wal::Log& copy = *files_->log;
  const raft::Entries& entries = core.entries();
  const std::optional<raft::Index> common = last_common(copy, entries);
  if (!common && copy.last() < core.snapshot()) return {};
  // A single member never truncates its log, so other entries are from another history, which must not be erased.
  if (!common || (core.members().list.size() == 1 && *common < copy.last())) return &Files::start_again;

  wal::Batch batch;
  if (const raft::Vote& vote = copy.vote();
      vote.term < core.term() || (vote.term == core.term() && vote.voted_for == 0 && vote != core.vote()))
    batch.vote = core.vote();
  if (*common < entries.last()) batch.entries = entries.copy(*common + 1, kCopiedEntriesMax, kCopiedBytesMax);
  const raft::Index last = *common + batch.entries.size();
  const raft::Place place{last, entries.term_at(last).value_or(0)};
  if (!batch.vote && batch.entries.empty() && files_->confirmed == place) return {};
  const bool is_whole = last == entries.last(), decides_alone = raft::majority_of(core.members().list) == 1;
  return [batch = std::move(batch), place, is_whole, decides_alone](Files& files) -> Result<void> {
    FLURM_TRY_VOID(files.log->write(batch));
    files.needs_tending = true;
    if (!files.has_marker && !is_whole) return {};
    if (!files.has_marker)
      FLURM_TRY_VOID(write_mark(*files.folder, {.member = files.options.self, .identity = files.identity}));
    files.has_marker = true;
    // After the write: the other one announces a takeover before it reads this copy.
    if (decides_alone) FLURM_TRY_VOID(check_not_superseded(files.shared, files.identity, place.term));
    files.confirmed = place;
    return {};
  };
}

}  // namespace flurm::replog
