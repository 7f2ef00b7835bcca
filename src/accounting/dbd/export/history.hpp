// dbd/export/history.hpp — sends one cluster's jobs, events and reservations that slurmdbd lacks.
#pragma once
#include "dbd/export/comparison.hpp"
#include "dbd/export/connection.hpp"
#include "dbd/export/export.hpp"
#include "dbd/slurmdbd/slurm_tables.hpp"
#include "store/store.hpp"

namespace flurm::dbd {

/// Errors: those of a lost connection; may throw store::DatabaseError. What slurmdbd rejects goes into the report.
struct HistoryExport {
  std::string cluster;
  store::Reader& source;
  store::Session& target;
  SlurmdbdConnection& daemon;
  const Comparison& books;
  ExportReport& report;
  TimeS outdated_from{};

  Result<void> run();

  SlurmTable table(const char* suffix) const { return {target, cluster + suffix}; }
  /// Counts a record of that kind, or notes that it was rejected.
  Result<void> record(const char* kind, const std::string& name, const Result<void>& sent);
  /// Has slurmdbd compute the usage since then again.
  Result<void> invalidate_usage(TimeS from);
};

Result<void> export_jobs(HistoryExport& to);

}  // namespace flurm::dbd
