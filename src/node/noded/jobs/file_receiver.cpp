// noded/jobs/file_receiver.cpp — see file_receiver.hpp. (slurm 22.05 slurmd/req.c, _rpc_file_bcast)
#include "noded/jobs/file_receiver.hpp"

#include <cerrno>

#include "base/hostlist.hpp"
#include "base/log.hpp"
#include "exec/job_space.hpp"
#include "io/timer.hpp"
#include "io/worker.hpp"
#include "noded/context/helper_plan.hpp"
#include "noded/jobs/lz4.hpp"

namespace flurm::noded {
namespace {

using exec::FileOperation;

constexpr std::uint16_t kPlain = 0, kLz4 = 2;

/// errno's number is what slurmd answers, and sbcast explains it.
Errc broadcast_code(const Error& error) { return is_own_code(error.code) ? Errc::error : error.code; }

std::string library_directory(const std::string& path) { return path + "_libs"; }

io::Deadline broadcast_deadline() { return io::Deadline::in_ms(FileReceiver::kStalledS * 1000); }

}  // namespace

std::string broadcast_path(std::string path, std::uint32_t job_id, std::uint32_t step_id,
                           const std::string& node_name) {
  if (path.ends_with('/')) path += fmt::format("slurm_bcast_{}.{}_{}", job_id, step_id, node_name);
  return path;
}

io::Task<Errc> FileReceiver::receive(wire::FileBcast block, std::uint32_t uid, std::uint32_t gid) {
  drop_stalled();
  const std::uint32_t job_id = block.cred.step_id.job_id.v, step_id = block.cred.step_id.step_id;
  Key key{.uid = uid, .job_id = job_id, .path = {}};
  if (block.flags & wire::bcast_shared_object) {
    const std::string directory =
        block.exe_fname.empty()
            ? libraries(uid, job_id, step_id)
            : library_directory(broadcast_path(std::string(block.exe_fname.text()), job_id, step_id, node_.setup.facts.node_name));
    if (directory.empty() || block.fname.text().contains('/')) co_return Errc::error;
    key.path = directory + "/" + std::string(block.fname.text());
  } else {
    key.path = broadcast_path(std::string(block.fname.text()), job_id, step_id, node_.setup.facts.node_name);
  }
  auto it = transfers_.find(key);
  const bool known = it != transfers_.end() && block.block_no != 1 && it->second->signature == block.cred.signature;
  auto checking = check(block, uid, gid, known);
  if (const Errc checked = co_await checking; checked != Errc::success) co_return checked;
  if (block.block_no == 1) {
    if (transfers_of(uid) >= kTransfersMax) {
      log(Level::error, "noded.too_many_files", {{"job_id", job_id}, {"uid", uid}, {"most", kTransfersMax}});
      co_return Errc::access_denied;
    }
    (transfers_[key] = std::make_shared<Transfer>())->signature = block.cred.signature;
  }
  it = transfers_.find(key);
  if (it == transfers_.end() || it->second->busy || it->second->next_block != block.block_no) {
    log(Level::error, "noded.file_block", {{"job_id", job_id}, {"file", key.path}, {"block", block.block_no}});
    co_return Errc::error;
  }
  const std::shared_ptr<Transfer> transfer = it->second;
  transfer->busy = true;
  ++transfer->next_block;
  const bool last = block.flags & wire::bcast_last_block;
  Result<void> done;
  if (block.block_no == 1) {
    done = co_await create(block, key, *transfer);
    if (!done) log(Level::error, "noded.file_open", {{"job_id", job_id}, {"file", key.path}, {"error", done.error().text}});
  }
  if (done) {
    io::FairGate& gate = block.uncomp_len > kLz4DefaultBytes ? large_blocks_ : turns_;
    co_await gate.enter(uid);
    done = co_await write(std::move(block), *transfer);
    gate.leave(uid);
    if (!done) log(Level::error, "noded.file_write", {{"job_id", job_id}, {"file", key.path}, {"error", done.error().text}});
  }
  transfer->busy = false;
  transfer->touched = io::now();
  if (it = transfers_.find(key); (last || !done) && it != transfers_.end() && it->second == transfer) transfers_.erase(it);
  co_return done ? Errc::success : broadcast_code(done.error());
}

/// known: this credential was verified for an earlier block.
io::Task<Errc> FileReceiver::check(const wire::FileBcast& block, std::uint32_t uid, std::uint32_t gid, bool known) {
  const wire::SbcastCred& cred = block.cred;
  const auto hosts = HostSet::parse(cred.nodes);
  if (cred.id.uid != uid || cred.id.gid != gid || !hosts || !hosts->contains(node_.setup.facts.node_name) ||
      cred.expiration < io::now() || block.fname.empty()) {
    log(Level::error, "noded.file_refused", {{"job_id", cred.step_id.job_id.v}, {"uid", uid}, {"nodes", cred.nodes}});
    co_return Errc::node_invalid_job_credential;
  }
  if (has_ended(cred)) {
    log(Level::error, "noded.file_refused", {{"job_id", cred.step_id.job_id.v}, {"error", "the job has ended"}});
    co_return Errc::node_credential_revoked;
  }
  if (known) co_return Errc::success;
  const auto verified = co_await node_.credentials.verify(cred.signed_bytes, cred.signature);
  if (verified) co_return Errc::success;
  log(Level::error, "noded.file_refused", {{"job_id", cred.step_id.job_id.v}, {"error", verified.error().text}});
  co_return Errc::node_invalid_job_credential;
}

bool FileReceiver::has_ended(const wire::SbcastCred& cred) const {
  const NodeJobPtr job = node_.jobs.find(cred.step_id.job_id.v);
  return job ? job->terminating || job->epilog_done : node_.ended.refuses(cred.step_id.job_id.v, 0, {}, cred.ctime);
}

io::Task<Result<void>> FileReceiver::create(const wire::FileBcast& block, const Key& key, Transfer& transfer) {
  auto user = co_await node_.identity_for(block.cred.id);
  if (!user) co_return fail(user.error());
  auto base = co_await namespace_base(key.job_id);
  if (!base) co_return fail(base.error());
  if (has_ended(block.cred)) co_return fail(Errc::node_credential_revoked, "the job has ended");
  auto launch = key.job_id == 0 ? exec::HelperLaunch{.user = std::move(*user)}  // sbcast --no-allocation
                                : plan_helper(node_, std::move(*user), key.job_id, block.cred.step_id.sluid);
  if (!launch) co_return fail(launch.error());
  launch->namespace_base = std::move(*base);
  auto writer = node_.helpers.start(node_.setup.supervisor_program, *launch);
  if (!writer) co_return fail(writer.error());
  transfer.writer.emplace(std::move(*writer));

  const bool force = block.flags & wire::bcast_force;
  auto creating = transfer.writer->request(
      {.operation = FileOperation::create, .path = key.path, .mode = 0700, .overwrite = force}, broadcast_deadline());
  if (const auto created = co_await creating; !created) co_return fail(created.error());
  if (block.flags & wire::bcast_executable) {
    auto making = transfer.writer->request(
        {.operation = FileOperation::make_directory, .path = library_directory(key.path), .mode = 0700},
        broadcast_deadline());
    if (const auto made = co_await making; !made && made.error().code != static_cast<Errc>(EEXIST))
      co_return fail(made.error());
    libraries_[{key.uid, key.job_id, block.cred.step_id.step_id}] = library_directory(key.path);
  }
  log(Level::info, "noded.file", {{"job_id", key.job_id}, {"uid", key.uid}, {"file", key.path}});
  co_return Result<void>{};
}

/// Behind the last block it sets mode and times.
io::Task<Result<void>> FileReceiver::write(wire::FileBcast block, Transfer& transfer) {
  if (block.compress == kLz4) {
    auto unpacking = io::on_slow_worker(node_.loop, [&block] { return lz4_unpack(block.block, block.uncomp_len); });
    Result<std::string> unpacked = co_await unpacking;
    if (!unpacked) co_return fail(unpacked.error());
    block.block = std::move(*unpacked);
  } else if (block.compress != kPlain) {
    co_return fail(Errc::corrupt, "unsupported compression type {}", block.compress);
  }
  auto appending = transfer.writer->append(std::move(block.block), broadcast_deadline());
  if (auto appended = co_await appending; !appended || !(block.flags & wire::bcast_last_block)) co_return appended;
  auto closing = transfer.writer->request({.operation = FileOperation::close,
                                           .mode = block.modes & 0777U,
                                           .access_time = block.atime,
                                           .modification_time = block.mtime},
                                          broadcast_deadline());
  const auto closed = co_await closing;
  co_return closed ? Result<void>{} : fail(closed.error());
}

/// BasePath if the job has a mount namespace, else empty. The job's first step makes that, and sbcast may come before,
/// even before this node has heard of the job.
io::Task<Result<std::string>> FileReceiver::namespace_base(std::uint32_t job_id) {
  constexpr std::uint64_t kPauseMs = 20;
  const std::string base = node_.setup.settings.job_container.base_path;
  if (base.empty() || job_id == 0) co_return std::string();
  const auto patience = io::Deadline::in_ms(std::uint64_t{node_.setup.config.msg_timeout} * 500);
  while (patience.left_ms() > 0) {
    const NodeJobPtr job = node_.jobs.find(job_id);
    if (job && job->terminating) co_return fail(Errc::already_done, "the job is terminating");
    if (exec::find_job_space(base, job_id)) co_return base;
    if (job && job->running_steps() > 0) co_return std::string();  // they began before jobs had one
    co_await io::sleep(node_.loop, kPauseMs);
  }
  co_return fail(Errc::eagain, "the job's mount namespace does not exist");
}

std::size_t FileReceiver::transfers_of(std::uint32_t uid) const {
  std::size_t count = 0;
  for (auto it = transfers_.lower_bound({uid, 0, ""}); it != transfers_.end() && it->first.uid == uid; ++it) ++count;
  return count;
}

std::string FileReceiver::libraries(std::uint32_t uid, std::uint32_t job_id, std::uint32_t step_id) const {
  const auto it = libraries_.find({uid, job_id, step_id});
  return it == libraries_.end() ? std::string() : it->second;
}

void FileReceiver::forget(std::uint32_t job_id) {
  std::erase_if(transfers_, [&](const auto& each) { return each.first.job_id == job_id && !each.second->busy; });
  std::erase_if(libraries_, [&](const auto& each) { return each.first.job_id == job_id; });
}

void FileReceiver::drop_stalled() {
  std::erase_if(transfers_,
                [](const auto& each) { return !each.second->busy && io::now() - each.second->touched > kStalledS; });
}

}  // namespace flurm::noded
