// wire/job_monitor.cpp — see job_monitor.hpp.
#include "wire/job_monitor.hpp"

#include "codec/archive.hpp"

namespace flurm::wire {

void fields(codec::Archive& ar, JobUsageRequest& m) { ar("job_id", m.job_id); }

void fields(codec::Archive& ar, UsageSample& m) {
  ar("time", m.time);
  ar("cpus", m.cpus);
  ar("memory_bytes", m.memory_bytes);
  ar("has_gpus", m.has_gpus);
  ar("gpus", m.gpus);
  ar("gpu_memory_bytes", m.gpu_memory_bytes);
}

void fields(codec::Archive& ar, JobUsage& m) {
  ar("job_id", m.job_id);
  ar("busy_gpus", m.busy_gpus);
  ar("samples", m.samples);
}

void fields(codec::Archive& ar, JobUsageResponse& m) {
  ar("interval_s", m.interval_s);
  ar("idle_period_s", m.idle_period_s);
  ar("jobs", m.jobs);
}

void fields(codec::Archive& ar, GpuIdleTimes& m) { ar("idle_s", m.idle_s); }

void fields(codec::Archive& ar, JobOutputRequest& m) {
  ar("uid", m.uid);
  ar("gid", m.gid);
  ar("job_id", m.job_id);
  ar("array_job_id", m.array_job_id);
  ar("array_task_id", m.array_task_id);
  ar("restart_count", m.restart_count);
  ar("sluid", m.sluid);
  ar("pattern", m.pattern);
  ar("job_name", m.job_name);
  ar("work_dir", m.work_dir);
}

void fields(codec::Archive& ar, UserFileRequest& m) {
  ar("file", m.file);
  ar("user_name", m.user_name);
  ar("gids", m.gids);
}

void fields(codec::Archive& ar, JobOutputResponse& m) {
  ar("path", m.path);
  ar("error", m.error);
  ar("size", m.size);
  ar("tail", codec::bytes(m.tail));
}

void fields(codec::Archive& ar, JobProgressResponse& m) {
  ar("path", m.path);
  ar("error", m.error);
  ar("is_missing", m.is_missing);
  ar("digest", m.digest);
}

void fields(codec::Archive& ar, StepOutputResponse& m) {
  ar("quiet_ms", m.quiet_ms);
  ar("error", m.error);
}

}  // namespace flurm::wire
