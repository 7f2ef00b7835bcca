// workload/sacct.cpp — see sacct.hpp.
#include "workload/sacct.hpp"

#include <algorithm>
#include <tuple>

#include "base/words.hpp"
#include "workload/sacct_json.hpp"
#include "workload/sacct_row.hpp"

namespace flurm::workload {
namespace {

std::unexpected<Error> with_command(std::string_view problem) {
  return fail(Errc::einval, "{}. Export the jobs with:\n  {}{}", problem, kSacctCommand, kSacctFormat);
}

Result<void> check_columns(const Row& columns, Notes& notes) {
  const auto has_any = [&](std::string_view names) {
    return std::ranges::any_of(split_names(names),
                               [&](auto name) { return std::ranges::count(columns, folded(name)) != 0; });
  };
  std::string missing;
  for (const std::string_view names : {"JobID,JobIDRaw", "User,UID", "Submit", "Timelimit,TimelimitRaw",
                                       has_any("Start") ? "Elapsed,ElapsedRaw,End" : "Elapsed,ElapsedRaw",
                                       "AllocTRES,ReqTRES,AllocCPUS,NCPUS,ReqCPUS,AllocNodes,NNodes,ReqNodes"})
    if (!has_any(names)) missing.append(missing.empty() ? "" : ", ").append(split_names(names).front());
  if (!missing.empty()) return with_command("missing columns: " + missing);

  constexpr std::pair<std::string_view, std::string_view> kOptional[] = {
      {"Partition", "all jobs use the default partition"},
      {"Account", "jobs use their user's default account"},
      {"QOS", "jobs use their default QOS"},
      {"Eligible", "dependencies, holds and begin times are ignored"},
      {"Start", "the result cannot be compared with the recorded waits"},
      {"AllocTRES,ReqTRES", "jobs use no GPUs or licenses"},
      {"ReqMem,AllocTRES,ReqTRES", "jobs use the default amount of memory"},
      {"AllocCPUS,NCPUS,ReqCPUS,AllocTRES,ReqTRES", "jobs use whole nodes"},
      {"Constraints", "jobs need no node features"}};
  for (const auto& [names, effect] : kOptional)
    if (!has_any(names))
      notes.push_back(fmt::format("There is no {} column, so {}.", split_names(names).front(), effect));
  if (has_any("Eligible"))
    notes.emplace_back(
        "sacct does not record dependencies, holds or array throttles. Jobs become eligible at the recorded time.");
  notes.emplace_back(
      "Jobs request their recorded resources and partition. Node lists, task layouts and nice values are unknown.");
  return {};
}

Result<SacctRow> parse_aligned(const Table& table, Row row, TimeZone zone) {
  Result<SacctRow> result = fail(Errc::einval, "{} fields, but the header has {}", row.size(), table.columns().size());
  for (const Row& aligned : table.alignments(std::move(row))) {
    Result<SacctRow> parsed = parse_sacct_row(table.columns(), aligned, zone);
    if (result && parsed && *result != *parsed)
      return fail(Errc::einval, "a field contains the delimiter; use sacct --delimiter");
    if (!result) result = std::move(parsed);
  }
  return result;
}

/// Exports of adjacent periods both list the jobs that cross their boundary. The later export has the full run time.
void mark_repeated(std::vector<SacctRow>& rows) {
  std::map<std::tuple<std::string_view, std::string_view, TimeS, TimeS>, SacctRow*> seen;
  for (SacctRow& row : rows) {
    SacctRow* other = &row;
    const auto [kept, is_new] =
        seen.try_emplace({row.cluster, row.job.id, row.job.submit, row.job.recorded_start}, other);
    if (is_new) continue;
    if (row.job.run_s > kept->second->job.run_s) std::swap(other, kept->second);
    other->skip_reason = "repeats another row";
  }
}

void keep_jobs(std::vector<SacctRow> rows, std::string_view cluster, Workload& out) {
  mark_repeated(rows);
  const bool has_several =
      std::ranges::any_of(rows, [&](const SacctRow& row) { return row.cluster != rows[0].cluster; });
  std::size_t unfinished = 0, interrupted = 0;
  for (SacctRow& row : rows) {
    if (has_several && !same_word(row.cluster, cluster)) row.skip_reason = "Cluster differs from ClusterName";
    if (!row.skip_reason.empty()) {
      out.skipped[std::string(row.skip_reason)].add("job " + row.job.id);
      continue;
    }
    unfinished += row.is_unfinished;
    interrupted += row.was_interrupted;
    out.jobs.push_back(std::move(row.job));
  }
  if (unfinished != 0)
    out.notes.push_back(
        fmt::format("Jobs that were still running ({}) end after the time that they had run so far.", unfinished));
  if (interrupted != 0)
    out.notes.push_back(
        fmt::format("Runs that ended by preemption, requeue, resizing or node failure ({}) are separate jobs of the "
                    "recorded length.",
                    interrupted));
}

/// `place`: such as "line 7".
Result<void> add_row(Result<SacctRow> row, const std::function<std::string()>& place, std::vector<SacctRow>& rows,
                     Workload& out) {
  if (rows.size() == kJobsMax) return fail(Errc::einval, "more than {} jobs; export a shorter period", kJobsMax);
  if (!row)
    out.skipped["malformed"].add(fmt::format("{}: {}", place(), row.error().text));
  else if (!row->skip_reason.empty())
    out.skipped[std::string(row->skip_reason)].add(place());
  else
    rows.push_back(std::move(*row));
  return {};
}

Result<Workload> read_sacct_json(std::string_view text, std::string_view cluster, TimeZone zone) {
  Workload out;
  FLURM_TRY_VOID(check_columns(sacct_json_columns(), out.notes));
  std::vector<SacctRow> rows;
  FLURM_TRY_VOID(for_each_json_job(text, [&](const Row& row) {
    return add_row(parse_sacct_row(sacct_json_columns(), row, zone), [&] { return "job " + row.front(); }, rows, out);
  }));
  keep_jobs(std::move(rows), cluster, out);
  return out;
}

}  // namespace

Result<Workload> read_sacct(std::string_view text, std::string_view cluster, TimeZone zone) {
  if (is_json(text)) return read_sacct_json(text, cluster, zone);
  constexpr std::string_view kKnown[] = {"jobid", "jobidraw", "user",      "submit",
                                         "start", "elapsed",  "partition", "state"};
  auto table = Table::open(text, kKnown);
  if (!table)
    return with_command(
        "this is neither an SWF trace nor output of sacct as JSON, or delimited and with a header line");
  Workload out;
  FLURM_TRY_VOID(check_columns(table->columns(), out.notes));
  std::vector<SacctRow> rows;
  while (auto fields = table->next()) {
    const auto line = [&] { return fmt::format("line {}", table->line_number()); };
    FLURM_TRY_VOID(add_row(parse_aligned(*table, std::move(*fields), zone), line, rows, out));
  }
  keep_jobs(std::move(rows), cluster, out);
  return out;
}

}  // namespace flurm::workload
