// noded/reporting/profile.cpp — see profile.hpp.
#include "noded/reporting/profile.hpp"

#include "base/debug_flags.hpp"
#include "base/log.hpp"
#include "fmt/format.h"
#include "io/clock.hpp"
#include "io/worker.hpp"

namespace flurm::noded {
namespace {

constexpr std::size_t kBufferBytes = 16 * 1024, kQueueBytesMax = std::size_t{8} << 20;

/// Since the sample before; all of it where the number fell, because processes have gone.
double grown(std::uint64_t now, std::uint64_t before) {
  return static_cast<double>(now >= before ? now - before : now);
}

Result<void> post_samples(const conf::InfluxConf& conf, std::string lines, http_client::Interruption& interruption) {
  const std::string origin = http_client::origin_of(conf.host, conf.port, conf.tls);
  http_client::Client client({.origin = origin,
                              .user = conf.user,
                              .password = conf.password,
                              .io_timeout = std::chrono::seconds(10),
                              .interruption = &interruption});
  FLURM_TRY(const auto response, client.send(influx_request(conf, std::move(lines))));
  if (response.status / 100 == 2) return {};
  return fail(Errc::io, "{} returned HTTP status {}: {}", origin, response.status, response.body.substr(0, 400));
}

}  // namespace

std::string TaskSamples::take(const exec::StepState& state, TimeS now) {
  std::string lines;
  for (const exec::TaskState& task : state.tasks) {
    const auto known = last_.find(task.global_id);
    const bool first = known == last_.end();
    if (!first && known->second.ended) continue;
    if (state.stage == exec::StepStage::starting && task.pid == 0) {  // no process yet; what it uses counts from now
      last_[task.global_id] = {.usage = {}, .at = now, .ended = false};
      continue;
    }
    const exec::StepUsage& usage = task.usage;
    const exec::StepUsage before = first ? usage : known->second.usage;
    const double cpu_s = grown(usage.user_us + usage.system_us, before.user_us + before.system_us) / 1e6;
    const std::int64_t passed_s = first ? 0 : now - known->second.at;
    const auto add = [&](std::string_view name, const std::string& value) {
      // The step's number is signed there, so that the batch script's is -5.
      lines += fmt::format("{},job={},step={},task={},host={} value={} {}\n", name, state.key.job_id,
                           static_cast<std::int32_t>(state.key.step_id), task.global_id, node_name_, value, now.v);
    };
    const auto mib = [](double bytes) { return fmt::format("{:.2f}", bytes / 1048576.0); };
    add("CPUFrequency", fmt::format("{}", usage.cpu_frequency));
    add("CPUTime", fmt::format("{:.2f}", cpu_s));
    add("CPUUtilization", fmt::format("{:.2f}", passed_s > 0 ? 100.0 * cpu_s / static_cast<double>(passed_s) : 0.0));
    add("RSS", fmt::format("{}", usage.rss_total_bytes / 1024));
    add("VMSize", fmt::format("{}", usage.virtual_total_bytes / 1024));
    add("Pages", fmt::format("{}", usage.major_faults));
    add("ReadMB", mib(grown(usage.read_bytes, before.read_bytes)));
    add("WriteMB", mib(grown(usage.written_bytes, before.written_bytes)));
    last_[task.global_id] = {.usage = usage, .at = now, .ended = task.exited};
  }
  return lines;
}

http_client::Request influx_request(const conf::InfluxConf& conf, std::string lines) {
  return {.method = "POST",
          .target = fmt::format("{}/write?db={}&rp={}&precision=s", conf.path, conf.database, conf.retention_policy),
          .content_type = "text/plain; charset=utf-8",
          .body = std::move(lines)};
}

void Profiler::follow(const NodeJobPtr& job, const StepLink::Ptr& link) {
  if (conf_ && link->state().profile_interval_s != 0) io::spawn(sample(*this, job, link));
}

io::Task<void> Profiler::sample(Profiler& self, NodeJobPtr job, StepLink::Ptr link) {
  TaskSamples samples(self.node_name_);
  std::string lines;
  while (!link->over()) {
    auto asking = link->ask(exec::StepFrame::query);
    const auto reply = co_await asking;
    if (reply && reply->state) lines += samples.take(*reply->state, io::now());
    if (lines.size() >= kBufferBytes) self.enqueue(std::exchange(lines, {}));
    const auto next = io::Deadline::in_ms(std::uint64_t{link->state().profile_interval_s} * 1000);
    while (!link->over() && next.left_ms() > 0) {
      auto waiting = job->changed.changed(next);
      (void)co_await waiting;
    }
  }
  lines += samples.take(link->state(), io::now());
  self.enqueue(lines);
}

void Profiler::enqueue(const std::string& lines) {
  if (queue_.size() > kQueueBytesMax) return log_loss("the queue of samples is full: InfluxDB is too slow");
  queue_ += lines;
  if (!sending_) io::spawn(send_queue());
}

io::Task<void> Profiler::send_queue() {
  sending_ = true;
  while (conf_ && !queue_.empty()) {
    FLURM_TRACE("noded.profile", {"to", conf_->host}, {"bytes", queue_.size()});
    auto posting =
        io::on_slow_worker(loop_, [conf = *conf_, lines = std::exchange(queue_, {}), stop = stop_]() mutable {
          return post_samples(conf, std::move(lines), *stop);
        });
    const Result<void> posted = co_await posting;
    if (posted)
      failing_ = false;
    else
      log_loss(posted.error().text);
  }
  sending_ = false;
}

/// Once per outage.
void Profiler::log_loss(const std::string& error) {
  if (!std::exchange(failing_, true)) log(Level::error, "noded.profile_lost", {{"error", error}});
}

}  // namespace flurm::noded
