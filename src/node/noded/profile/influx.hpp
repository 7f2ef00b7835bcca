// noded/profile/influx.hpp — acct_gather_profile/influxdb: samples in InfluxDB's line protocol.
// Source: slurm 22.05 src/plugins/acct_gather_profile/influxdb.
#pragma once
#include <string>

#include "conf/other_conf.hpp"
#include "exec/step_key.hpp"
#include "exec/step_profile.hpp"
#include "exec/step_state.hpp"
#include "http_client/client.hpp"
#include "io/loop.hpp"
#include "io/task.hpp"

namespace flurm::noded {

std::string influx_lines(const exec::StepKey& step, const std::string& node,
                         const std::vector<exec::ProfileSample>& samples);

/// ProfileInfluxDBFlags=grouped_fields: a line for each sample.
std::string grouped_influx_lines(const conf::InfluxConf& conf, const exec::StepState& step, const std::string& cluster,
                                 const std::string& node, const std::vector<exec::ProfileSample>& samples);

/// The request that stores the lines; they end up in the body.
http_client::Request influx_request(const conf::InfluxConf& conf, std::string lines);

/// Samples that cannot be sent are lost, as in Slurm.
class InfluxSender {
 public:
  /// Both outlive it.
  InfluxSender(io::Loop& loop, const std::optional<conf::InfluxConf>& conf) : loop_(loop), conf_(conf) {}
  ~InfluxSender() { stop_->raise(); }
  void enqueue(const std::string& lines);

 private:
  /// One request at a time, so that a slow database occupies one worker.
  io::Task<void> send_queue();
  void log_loss(const std::string& error);

  io::Loop& loop_;
  const std::optional<conf::InfluxConf>& conf_;
  std::shared_ptr<http_client::Interruption> stop_ = std::make_shared<http_client::Interruption>();
  std::string queue_;
  bool sending_ = false, failing_ = false;
};

}  // namespace flurm::noded
