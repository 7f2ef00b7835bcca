// base/debug_flags.cpp — see debug_flags.hpp.
#include "base/debug_flags.hpp"

#include <algorithm>
#include <atomic>
#include <string>

namespace flurm {
namespace {

// Bits: slurm 22.05 to 26.05 slurm/slurm.h DEBUG_FLAG_*. One that was renamed or given anew has both names.
constexpr DebugFlag kFlags[] = {
    {"Accrue", 50, "trace.accrue", "when a job starts or stops accruing age priority"},
    {"Agent", 52, "rpc.call rpc.no_persistent node.unreachable client.not_told",
     "outgoing requests and unreachable recipients"},
    {"AuditRPCs", 25, "rpc.request", "address, user and type of each request, before it is handled"},
    {"AuditTLS, FrontEnd", 15, "", "TLS on Slurm's ports and front-end nodes are not supported"},
    {"Backfill", 12, "sched.backfill sched.started", "each backfill cycle: jobs considered, tested and placed"},
    {"BackfillMap", 27, "trace.planned", "the planned start time and nodes of a pending job"},
    {"BurstBuffer", 40, "burst_buffer.call", "each call to a function in burst_buffer.lua"},
    {"Cgroup", 55, "noded.cgroup", "the cgroup and limits requested for a step"},
    {"ConMgr, WorkQueue", 9, "rpc.accepted rpc.silent", "accepted connections, and connections that send no request"},
    {"CPU_Bind", 3, "noded.cpu_bind", "the CPUs of each task"},
    {"CpuFrequency", 41, "noded.cpu_frequency", "the CPUs and the governor of a step that sets frequencies"},
    {"Data", 8, "", "applies only to slurmrestd and Slurm's commands"},
    {"DB_Archive", 44, "db.archive dbd.archive* dbd.purged", "archives and purges"},
    {"DB_Assoc", 30, "db.assoc", "requests about associations, accounts and users"},
    {"DB_Event", 31, "db.event", "requests about node events"},
    {"DB_Job", 32, "db.job", "requests about jobs"},
    {"DB_QOS", 33, "db.qos", "requests about QOS"},
    {"DB_Query", 34, "db.query", "each SQL statement, without its values"},
    {"DB_Reservation", 35, "db.reservation", "requests about reservations"},
    {"DB_Resource", 36, "db.resource", "requests about shared resources"},
    {"DB_Step", 37, "db.step", "step accounting records"},
    {"DB_TRES", 45, "db.tres", "requests about TRES"},
    {"DB_Usage", 38, "db.usage dbd.rolled_up", "requests about usage, and rollups"},
    {"DB_WCKey", 39, "db.wckey", "requests about wckeys"},
    {"DBD_Agent", 51, "accounting.*", "the controller's connection and requests to the accounting daemon"},
    {"Dependency", 53, "trace.dependency", "a job's remaining dependencies"},
    {"Energy", 18, "noded.energy*", "each energy reading that a node reports"},
    {"Federation", 48, "federation.sent federation.received", "messages between the clusters of a federation"},
    {"Gang", 13, "trace.turn", "jobs whose gang time slice starts or ends"},
    {"GLOB_SILENCE", 23, "", "only suppresses a message in Slurm's commands"},
    {"Gres", 6, "trace.gres gres.*", "the GRES allocated to a job on each node, and detected GPUs"},
    {"Hetjob", 49, "trace.component job.het_submitted", "the states of heterogeneous job components"},
    {"Interconnect", 22, "noded.network_counters", "the network counters that are read for a profile"},
    {"JobAccountGather", 54, "noded.usage", "a step's final resource usage on a node"},
    {"JobComp, Elasticsearch", 46, "jobcomp.*", "records sent to JobCompLoc"},
    {"License", 20, "trace.licenses", "the states of jobs that need licenses"},
    {"Metrics", 57, "rpc.page", "HTTP requests on the controller's Slurm port"},
    {"MPI", 7, "noded.mpi*", "a step's MPI process manager, and the data that it receives"},
    {"Namespace, JobContainer", 24, "noded.namespace", "a job's private directories"},
    {"Network", 10, "rpc.accepted rpc.frame rpc.answer", "connections, and the size of each frame that is read"},
    {"NetworkRaw", 4, "rpc.raw", "the first 256 bytes of each request body, which may contain users' secrets"},
    {"NO_CONF_HASH", 5, "", "suppresses the warning node.config_differs"},
    {"NodeFeatures", 47, "trace.features", "changes of a node's features"},
    {"Power", 42, "power.*", "nodes that are suspended and resumed"},
    {"Priority", 11, "trace.priority", "changes of a job's stored priority"},
    {"Profile", 21, "noded.profile*", "profiling samples that are sent"},
    {"Protocol", 26, "rpc.request rpc.handled", "each request's type, version, response type and duration"},
    {"Reservation", 14, "trace.reservation reservation.*", "reservations that are created, updated and deleted"},
    {"Route", 29, "rpc.route rpc.forward", "the nodes to which a request is forwarded"},
    {"Sack", 16, "sack.*", "the auth/slurm socket, and rejected clients"},
    {"Script", 56, "script.* reservation.script", "prologs, epilogs and other site scripts, with their exit status"},
    {"SelectType", 0, "trace.share", "the CPUs, cores and memory allocated to a job on each node"},
    {"Steps", 1, "step.* noded.step_*", "steps that are created, rejected, launched and completed"},
    {"Switch", 17, "noded.imex_channel", "the IMEX channel of a step"},
    {"Thread, TimeCray", 43, "", "thread pools have a fixed size, and Cray systems are not supported"},
    {"TLS, ExtSensors", 19, "", "TLS on Slurm's ports and external sensors are not supported"},
    {"TraceJobs", 28, "trace.job job.*", "each change of a job's state, with its nodes"},
    {"Triggers", 2, "trace.trigger trigger.*", "triggers that are set, fired, run and removed"},
};

std::atomic<std::uint64_t> current_flags{0};
std::atomic<bool> traces_consensus{false};

bool is_in(const DebugFlag& flag, std::uint64_t flags) { return (flags >> flag.bit & 1) != 0; }

bool names_event(std::string_view events, std::string_view event) {
  while (!events.empty()) {
    const std::string_view name = events.substr(0, events.find(' '));
    if (name.ends_with('*') ? event.starts_with(name.substr(0, name.size() - 1)) : event == name) return true;
    events.remove_prefix(std::min(name.size() + 1, events.size()));
  }
  return false;
}

}  // namespace

std::span<const DebugFlag> debug_flag_table() { return kFlags; }
std::uint64_t debug_flags() { return current_flags.load(std::memory_order_relaxed); }

void set_debug_flags(std::uint64_t flags) {
  const std::uint64_t before = current_flags.exchange(flags);
  if (before == flags) return;
  std::string names;
  for (const DebugFlag& flag : kFlags) {
    if (!is_in(flag, flags)) continue;
    names.append(names.empty() ? "" : ",").append(flag.name.substr(0, flag.name.find(',')));
    if (flag.events.empty() && !is_in(flag, before))
      log(Level::info, "log.flag_logs_nothing", {{"flag", flag.name}, {"why", flag.what}});
  }
  log(Level::info, "log.debug_flags", {{"flags", names}});
}

void trace_consensus(bool on) { traces_consensus = on; }

bool is_flagged(std::string_view event) {
  if (traces_consensus.load(std::memory_order_relaxed) && names_event("replog.* cluster.*", event)) return true;
  const std::uint64_t flags = debug_flags();
  return flags != 0 && std::ranges::any_of(kFlags, [&](const DebugFlag& flag) {
           return is_in(flag, flags) && names_event(flag.events, event);
         });
}

}  // namespace flurm
