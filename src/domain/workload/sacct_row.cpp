// workload/sacct_row.cpp — see sacct_row.hpp.
#include "workload/sacct_row.hpp"

#include <algorithm>

#include "conf/lines.hpp"
#include "conf/values.hpp"

namespace flurm::workload {
namespace {

struct Cells {
  const Row& columns;
  const Row& row;

  bool has(std::string_view name) const { return std::ranges::find(columns, name) != columns.end(); }

  /// The first of these columns that is not empty.
  std::string_view operator()(std::initializer_list<std::string_view> names) const {
    for (const std::string_view name : names)
      for (std::size_t i = 0; i < columns.size(); ++i)
        if (columns[i] == name && !row[i].empty()) return row[i];
    return {};
  }
};

/// This also rules out wrong alignments of a row whose text contains the delimiter.
Result<void> check_numeric(const Cells& cells, std::string_view column) {
  if (!cells.has(column) || cells({column}).find_first_of("0123456789") == 0) return {};
  return fail(Errc::einval, "column {} is not a number", column);
}

/// Returns `known` unless that is 0.
Result<std::uint32_t> count_or(std::uint64_t known, std::string_view text) {
  if (known == 0 && !text.empty()) {
    FLURM_TRY(known, parse_amount(text));
  }
  if (known > INT32_MAX) return fail(Errc::einval, "{} is too large", known);
  return static_cast<std::uint32_t>(known);
}

Result<std::uint32_t> time_limit_of(const Cells& cells) {
  const std::string_view text = cells({"timelimitraw", "timelimit"});
  if (text.empty() || same_word(text, "Partition_Limit")) return kNoVal32;
  FLURM_TRY(const std::uint32_t minutes, text.contains('.') ? count_or(0, text) : conf::parse_time_min(text));
  return minutes == 0 ? kInfinite32 : minutes;
}

/// Before Slurm 21.08, ReqMem ends in "c" (per CPU) or "n" (per node).
Result<std::uint64_t> requested_memory(std::string_view text, std::uint32_t cpus, std::uint32_t nodes) {
  if (text.empty() || text.ends_with('?')) return 0;
  if (!text.ends_with('c') && !text.ends_with('n')) return parse_amount(text, true);
  FLURM_TRY(const std::uint64_t mib, parse_amount(text.substr(0, text.size() - 1), true));
  return mib * std::max(text.ends_with('c') ? cpus : nodes, 1U);
}

/// "gres/gpu" includes "gres/gpu:a100". A job is tied to a type only if it requested it.
void take_gres_and_licenses(const NamedTres& used, const NamedTres& requested, Request& request) {
  for (const auto& [tres, count] : used) {
    const std::string name = tres.substr(tres.find('/') + 1), kind = name.substr(0, name.find(':'));
    if (count == 0 || name == "gpumem" || name == "gpuutil") continue;
    if (tres.starts_with("license/"))
      request.licenses += fmt::format("{}{}:{}", request.licenses.empty() ? "" : ",", name, count);
    if (!tres.starts_with("gres/")) continue;
    if (name == kind || requested.contains(tres) || !used.contains("gres/" + kind)) {
      request.gres.erase(kind);
      request.gres[name] = count;
    }
  }
}

Result<void> read_resources(const Cells& cells, Request& request) {
  FLURM_TRY(NamedTres allocated, parse_named_tres(cells({"alloctres"})));
  FLURM_TRY(NamedTres requested, parse_named_tres(cells({"reqtres"})));
  take_gres_and_licenses(allocated.empty() ? requested : allocated, requested.empty() ? allocated : requested, request);
  FLURM_TRY(const std::uint32_t requested_cpus, count_or(requested["cpu"], cells({"reqcpus"})));
  FLURM_TRY(const std::uint32_t requested_nodes, count_or(requested["node"], cells({"reqnodes"})));
  FLURM_TRY(request.cpus, count_or(allocated["cpu"], cells({"alloccpus", "ncpus"})));
  FLURM_TRY(request.nodes, count_or(allocated["node"], cells({"allocnodes", "nnodes"})));
  if (request.cpus == 0) request.cpus = requested_cpus;
  if (request.nodes == 0) request.nodes = requested_nodes;
  if (request.cpus == 0 && request.nodes == 0) return fail(Errc::einval, "the job has neither CPUs nor nodes");
  request.memory_mib = allocated["mem"] != 0 ? allocated["mem"] : requested["mem"];
  if (request.memory_mib == 0) {
    FLURM_TRY(request.memory_mib, requested_memory(cells({"reqmem"}), request.cpus, request.nodes));
  }
  const bool scheduler_chose_count = requested_nodes != 0 && requested_nodes < request.nodes;
  if (scheduler_chose_count && request.cpus != 0) request.nodes = 0;
  return {};
}

Result<Request> read_request(const Cells& cells) {
  Request request;
  request.user = cells({"user", "uid"});
  request.account = conf::lower(cells({"account"}));
  request.qos = conf::lower(cells({"qos"}));
  request.partition = cells({"partition"});
  request.reservation = cells({"reservation"});
  request.constraints = cells({"constraints"});
  FLURM_TRY_VOID(check_numeric(cells, "uid"));
  if (request.user.empty()) return fail(Errc::einval, "User is empty");
  FLURM_TRY(request.time_limit, time_limit_of(cells));
  FLURM_TRY_VOID(read_resources(cells, request));
  return request;
}

/// Elapsed is preferred, because it excludes suspensions and changes to daylight saving time.
Result<std::uint32_t> run_time_of(const Cells& cells, TimeS start, TimeS end) {
  if (const std::string_view raw = cells({"elapsedraw"}); !raw.empty()) return count_or(0, raw);
  if (const std::string_view text = cells({"elapsed"}); text.contains(':')) return conf::parse_time_s(text);
  if (!start || end < start)
    return fail(Errc::einval, "the run time is unknown or negative (Elapsed needs the form [D-]HH:MM:SS)");
  return count_or(static_cast<std::uint64_t>(end - start), "");
}

Result<void> read_times(const Cells& cells, TimeZone zone, SacctRow& out) {
  Job& job = out.job;
  FLURM_TRY(job.submit, parse_timestamp(cells({"submit"}), zone));
  FLURM_TRY(job.eligible, parse_timestamp(cells({"eligible"}), zone));
  FLURM_TRY(job.recorded_start, parse_timestamp(cells({"start"}), zone));
  FLURM_TRY(const TimeS end, parse_timestamp(cells({"end"}), zone));
  if (!job.submit) return fail(Errc::einval, "Submit is not set");
  if (job.recorded_start) job.eligible = std::min(job.eligible, job.recorded_start);
  job.eligible = std::max(job.eligible, job.submit);

  const std::string state = conf::lower(cells({"state"}));
  out.is_unfinished = state == "running" || state == "suspended" || (cells.has("end") && !end);
  job.has_timed_out = state == "timeout";
  out.was_interrupted = state == "requeued" || state == "preempted" || state == "node_fail" || state == "resizing";
  const bool has_start = state != "pending" && state != "revoked" && (job.recorded_start || !cells.has("start"));
  if (has_start) {
    FLURM_TRY(job.run_s, run_time_of(cells, job.recorded_start, end));
  }
  // Some releases record the time of cancellation as the start.
  const bool lacks_nodes = cells.has("alloctres") ? cells({"alloctres"}).empty() : state.starts_with("cancelled");
  if (!has_start || (job.run_s == 0 && lacks_nodes)) out.skip_reason = "never started, so the run time is unknown";
  return {};
}

}  // namespace

Result<SacctRow> parse_sacct_row(const Row& columns, const Row& row, TimeZone zone) {
  const Cells cells{columns, row};
  FLURM_TRY_VOID(check_numeric(cells, "jobidraw"));
  SacctRow out;
  out.job.id = cells({"jobid", "jobidraw"});
  out.cluster = conf::lower(cells({"cluster"}));
  if (out.job.id.contains('.')) {
    out.skip_reason = cells({"user"}).empty() ? "job step" : "job step, by the point in its JobID";
    return out;
  }
  FLURM_TRY_VOID(read_times(cells, zone, out));
  if (out.skip_reason.empty()) {
    FLURM_TRY(out.job.request, read_request(cells));
  }
  return out;
}

}  // namespace flurm::workload
