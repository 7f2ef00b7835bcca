// leader/leader.cpp — see leader.hpp.
#include "leader/leader.hpp"

#include <utility>

#include "io/await.hpp"
#include "leader/accounting/accounting_link.hpp"
#include "leader/accounting/accounting_monitor.hpp"
#include "leader/accounting/accounting_reporter.hpp"
#include "leader/accounting/books_loader.hpp"
#include "leader/accounting/database_guard.hpp"
#include "leader/accounting/restore_reconciler.hpp"
#include "leader/effects/effects.hpp"
#include "leader/effects/node_release.hpp"
#include "leader/federation/federation_manager.hpp"
#include "leader/jobs/buffer_keeper.hpp"
#include "leader/jobs/client_watch.hpp"
#include "leader/jobs/idle_gpu_watch.hpp"
#include "leader/jobs/stall_watch.hpp"
#include "leader/leader_timer.hpp"
#include "leader/nodes/idle_watch.hpp"
#include "leader/nodes/node_health_watch.hpp"
#include "leader/nodes/node_monitor.hpp"
#include "leader/nodes/power_saver.hpp"

namespace flurm::ctld {

struct Leader::Parts {
  Parts(ControllerContext& the_context, rpc::Client& client, Delivery& delivery)
      : context(the_context),
        accounting(context.loop, context.authenticator),
        database(context, accounting),
        reservations(context),
        scheduler(context, reservations),
        books_loader(context, accounting, scheduler),
        accounting_monitor(context, accounting, books_loader, database),
        federation(context, accounting, scheduler),
        timer(context, scheduler, reservations),
        client_watch(context, client, delivery, scheduler),
        stall_watch(context, delivery),
        idle_gpu_watch(context, delivery),
        idle_watch(context),
        node_health_watch(context, scheduler),
        effects(context, delivery, scheduler),
        monitor(context, delivery, scheduler),
        power(context, scheduler),
        buffers(context, scheduler),
        reporter(context, accounting, database) {
    accounting.on_connected([this] { return finish_restore(); });
  }

  io::Task<Result<void>> finish_restore() {
    if (!context.replica.snapshot()->restored.reconciling) co_return Result<void>();
    FLURM_AWAIT_VOID(reconcile_restore(context, accounting));
    monitor.tell_all(wire::MsgType::REQUEST_NODE_REGISTRATION_STATUS);  // only now do missing jobs count as lost
    scheduler.request();
    co_return Result<void>();
  }

  ControllerContext& context;
  AccountingLink accounting;
  DatabaseGuard database;
  ReservationKeeper reservations;
  Scheduler scheduler;
  BooksLoader books_loader;
  AccountingMonitor accounting_monitor;
  FederationManager federation;
  LeaderTimer timer;
  ClientWatch client_watch;
  StallWatch stall_watch;
  IdleGpuWatch idle_gpu_watch;
  IdleWatch idle_watch;
  NodeHealthWatch node_health_watch;
  Effects effects;
  NodeMonitor monitor;
  PowerSaver power;
  BufferKeeper buffers;
  AccountingReporter reporter;
  bool has_led = false;
};

Leader::Leader(ControllerContext& context, rpc::Client& client, std::uint32_t node_user)
    : delivery_(context, client, node_user), parts_(std::make_unique<Parts>(context, client, delivery_)) {}
Leader::~Leader() = default;

void Leader::start() {
  parts_->federation.start();  // before the scheduler proposes anything
  parts_->effects.start();
  parts_->monitor.start();
  if (!parts_->context.replica.migration().beside_slurm()) parts_->power.start();
  if (!parts_->context.replica.migration().beside_slurm()) parts_->buffers.start();
  parts_->timer.start();
  parts_->client_watch.start();
  parts_->stall_watch.start();
  parts_->idle_gpu_watch.start();
  parts_->idle_watch.start();
  parts_->node_health_watch.start();
  parts_->scheduler.start();
  parts_->database.start();
  parts_->reporter.start();
  parts_->accounting.start(parts_->context.replica.snapshot()->migration.beside_slurm());
  parts_->books_loader.start();
  parts_->accounting_monitor.start();
  if (!std::exchange(parts_->has_led, true) && parts_->context.config->slurmctld_params.reconfig_on_restart)
    parts_->context.reconfigure_nodes();
}

void Leader::stop() {
  parts_->federation.stop();
  parts_->accounting.stop();
  parts_->database.stop();
  parts_->books_loader.stop();
  parts_->accounting_monitor.stop();
  parts_->reporter.stop();
  parts_->monitor.stop();
  parts_->power.stop();
  parts_->buffers.stop();
  parts_->timer.stop();
  parts_->client_watch.stop();
  parts_->stall_watch.stop();
  parts_->idle_gpu_watch.stop();
  parts_->idle_watch.stop();
  parts_->node_health_watch.stop();
  parts_->scheduler.stop();
  parts_->effects.stop();
}

void Leader::look() {
  parts_->effects.look();
  parts_->monitor.look();
  parts_->federation.look();
  parts_->buffers.look();
  parts_->reporter.look();
  parts_->database.look();
}

void Leader::elected(std::int64_t outage_s) { parts_->timer.elected(outage_s); }
io::Task<> Leader::wait_for_nodes(io::Deadline deadline) { return parts_->monitor.wait_until_told(deadline); }
void Leader::configure() { parts_->accounting.configure(*parts_->context.config); }
void Leader::schedule_soon() { parts_->scheduler.request(); }
void Leader::node_registered(const std::string& node, TimeS listed_at) { parts_->monitor.heard_from(node, listed_at); }
bool Leader::launch_taken(const model::Job& job) const { return parts_->effects.launch_taken(job); }
void Leader::abort_stray(model::NodeId node, JobId job) {
  io::spawn(abort_stray_job(parts_->context, delivery_, node, job));
}
void Leader::tell_all_nodes(wire::MsgType type, const std::function<std::string(std::uint16_t version)>& pack,
                            const NodeFilter& only) {
  parts_->monitor.tell_all(type, pack, only);
}
AccountingLink& Leader::accounting() const { return parts_->accounting; }
DatabaseGuard& Leader::database() { return parts_->database; }
FederationManager& Leader::federation() { return parts_->federation; }

}  // namespace flurm::ctld
