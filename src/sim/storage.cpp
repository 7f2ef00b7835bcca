// sim/storage.cpp — the log's folder is the machine's simulated disk, and its thread a row of events.
#include "replicated_log/storage.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "sim/world.hpp"

namespace flurm::replog {

using sim::World;

Result<std::shared_ptr<wal::Folder>> open_folder(const std::string&, wal::Access) {
  return World::the().current()->machine->disk.files;
}

struct DiskThread::Impl : std::enable_shared_from_this<Impl> {
  Impl(member::Disk& the_disk, OnAnswers fn) : disk(the_disk), on_answers(std::move(fn)) {}

  void begin() {
    if (busy || stopped || (waiting.empty() && !tends)) return;
    busy = true;
    World& world = World::the();
    if (!tends || world.random().chance(0.8)) under_way.swap(waiting);
    const std::uint64_t most = process->machine->disk.sync_us_max;
    const sim::Micros from = std::max(world.now(), process->machine->disk.hangs_until_us);
    world.at(from + world.random().between(most / 10, most), process, [self = shared_from_this()] {
      if (self->stopped) return;
      std::vector<member::Answer> answers = self->finish();
      if (!answers.empty() && !self->process->machine->disk.files->is_down()) self->on_answers(std::move(answers), 0);
      self->begin();
    });
  }

  std::vector<member::Answer> finish() {
    busy = false;
    std::vector<member::Answer> answers;
    const sim::Disk& device = process->machine->disk;
    if (device.is_broken && !under_way.empty()) device.files->plan(wal::testing::SimulatedDisk::Fault::error, 0);
    disk.run(std::exchange(under_way, {}), answers);
    tends = disk.tend(answers);
    if (device.is_broken) device.files->forget_plan();
    return answers;
  }

  /// The process ends somewhere in what is under way, or just after it.
  void interrupt() {
    if (!busy || stopped) return;
    process->machine->disk.files->plan(wal::testing::SimulatedDisk::Fault::crash, World::the().random().between(0, 6));
    finish();
  }

  sim::Process* const process = World::the().current();
  member::Disk& disk;
  const OnAnswers on_answers;
  std::vector<member::Work> waiting, under_way;
  bool busy = false, tends = true, stopped = false;
};

DiskThread::DiskThread(io::Loop&, member::Disk& disk, OnAnswers on_answers)
    : impl_(std::make_shared<Impl>(disk, std::move(on_answers))) {
  impl_->process->on_kill.emplace_back([impl = impl_](bool) { impl->interrupt(); });
  impl_->begin();
}

DiskThread::~DiskThread() { impl_->stopped = true; }

void DiskThread::give(std::vector<member::Work> work) {
  std::ranges::move(work, std::back_inserter(impl_->waiting));
  impl_->begin();
}

}  // namespace flurm::replog
