// base/debug_flags.cpp — see debug_flags.hpp.
#include "base/debug_flags.hpp"

#include <algorithm>
#include <atomic>
#include <string>

namespace flurm {
namespace {

// Bits: slurm 22.05 to 26.05 slurm/slurm.h DEBUG_FLAG_*. One that was renamed or given anew has both names.
constexpr DebugFlag kFlags[] = {
    {"Accrue", 50, "trace.accrue", "when a job begins or ceases to gain priority by age"},
    {"Agent", 52, "rpc.call rpc.no_persistent node.unreachable client.not_told",
     "requests that a daemon sends, and who was not reached"},
    {"AuditRPCs", 25, "rpc.request", "address, user and type of each request, before it is handled"},
    {"AuditTLS, FrontEnd", 15, "", "Slurm's ports have no TLS, and there are no front ends"},
    {"Backfill", 12, "sched.backfill sched.started", "each pass of backfill: jobs looked at, tried and placed"},
    {"BackfillMap", 27, "trace.planned", "the time and nodes planned for a waiting job"},
    {"BurstBuffer", 40, "burst_buffer.call", "each call of a function of burst_buffer.lua"},
    {"Cgroup", 55, "noded.cgroup", "the control group and limits ordered for a step"},
    {"ConMgr, WorkQueue", 9, "rpc.accepted rpc.silent", "connections that are accepted, and those that say nothing"},
    {"CPU_Bind", 3, "noded.cpu_bind", "the CPUs of each task"},
    {"CpuFrequency", 41, "", "frequencies of CPUs are not set"},
    {"Data", 8, "", "it is for slurmrestd and Slurm's commands"},
    {"DB_Archive", 44, "db.archive dbd.archive* dbd.purged", "archives and purges"},
    {"DB_Assoc", 30, "db.assoc", "requests about associations, accounts and users"},
    {"DB_Event", 31, "db.event", "requests about events of nodes"},
    {"DB_Job", 32, "db.job", "requests about jobs"},
    {"DB_QOS", 33, "db.qos", "requests about QOS"},
    {"DB_Query", 34, "db.query", "each SQL statement, without its values"},
    {"DB_Reservation", 35, "db.reservation", "requests about reservations"},
    {"DB_Resource", 36, "db.resource", "requests about shared resources"},
    {"DB_Step", 37, "db.step", "reports of steps"},
    {"DB_TRES", 45, "db.tres", "requests about TRES"},
    {"DB_Usage", 38, "db.usage dbd.rolled_up", "requests about usage, and roll-ups"},
    {"DB_WCKey", 39, "db.wckey", "requests about wckeys"},
    {"DBD_Agent", 51, "accounting.*", "the controller's connection and requests to accounting"},
    {"Dependency", 53, "trace.dependency", "what a job still depends on"},
    {"Energy", 18, "noded.energy*", "each reading that a node reports"},
    {"Federation", 48, "", "there are no federations"},
    {"Gang", 13, "trace.turn", "jobs that lose or get their turn"},
    {"GLOB_SILENCE", 23, "", "it silences a message of Slurm's commands"},
    {"Gres", 6, "trace.gres gres.*", "what a job gets on each node, and GPUs that are found"},
    {"Hetjob", 49, "trace.component job.het_submitted", "the states of components"},
    {"Interconnect", 22, "", "no traffic is measured"},
    {"JobAccountGather", 54, "noded.usage", "what a step has used on a node when it ends"},
    {"JobComp, Elasticsearch", 46, "jobcomp.*", "records that went to JobCompLoc"},
    {"License", 20, "trace.licenses", "the states of jobs that need licenses"},
    {"Metrics", 57, "rpc.page", "pages asked for on the controller's Slurm port"},
    {"MPI", 7, "noded.mpi*", "a step's process manager, and data that comes for it"},
    {"Namespace, JobContainer", 24, "noded.namespace", "the directories that a job has for itself"},
    {"Network", 10, "rpc.accepted rpc.frame rpc.answer", "connections, and the size of each frame that is read"},
    {"NetworkRaw", 4, "rpc.raw", "the first 256 bytes of each request's body, which may hold users' secrets"},
    {"NO_CONF_HASH", 5, "", "differences of slurm.conf between daemons are never logged"},
    {"NodeFeatures", 47, "trace.features", "changes of a node's features"},
    {"Power", 42, "power.*", "nodes that are suspended and resumed"},
    {"Priority", 11, "trace.priority", "changes of a job's stored priority"},
    {"Profile", 21, "noded.profile*", "samples that are sent"},
    {"Protocol", 26, "rpc.request rpc.handled",
     "each request's type and version, its answer's type, and the time it took"},
    {"Reservation", 14, "trace.reservation reservation.*", "reservations that come, change and go"},
    {"Route", 29, "rpc.route rpc.forward", "to which nodes a request is passed on"},
    {"Sack", 16, "sack.*", "the socket of auth/slurm, and whom it refuses"},
    {"Script", 56, "script.* reservation.script", "prologs, epilogs and other programs of the site, and how they end"},
    {"SelectType", 0, "trace.share", "CPUs, cores and memory that a job gets on each node"},
    {"Steps", 1, "step.* noded.step_*", "steps that are created, refused, launched and ended"},
    {"Switch", 17, "", "there are no switch plugins"},
    {"Thread, TimeCray", 43, "", "threads are in fixed pools, and there is nothing for Cray"},
    {"TLS, ExtSensors", 19, "", "Slurm's ports have no TLS, and no external sensors are read"},
    {"TraceJobs", 28, "trace.job job.*", "each change of a job's state, with its nodes"},
    {"Triggers", 2, "trace.trigger trigger.*", "triggers that are set, due, run and gone"},
};

std::atomic<std::uint64_t> current_flags{0};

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

bool is_flagged(std::string_view event) {
  const std::uint64_t flags = debug_flags();
  return flags != 0 && std::ranges::any_of(kFlags, [&](const DebugFlag& flag) {
           return is_in(flag, flags) && names_event(flag.events, event);
         });
}

}  // namespace flurm
