// http_api/accounting_reader.cpp — see accounting_reader.hpp.
#include "http_api/accounting_reader.hpp"

#include <algorithm>

#include "conf/lines.hpp"
#include "io/run_task.hpp"
#include "io/timer.hpp"
#include "leader/accounting_link.hpp"

namespace flurm::api {
namespace {

constexpr std::uint64_t kConnectTimeoutMs = 3000, kQueryTimeoutMs = 20'000, kStopCheckMs = 100;
constexpr std::uint32_t kResponseBytesMax = 128U << 20;

template <class T>
io::Task<> store_result(io::Task<T>& task, T& result) {
  result = co_await task;
}

}  // namespace

template <class T>
T AccountingReader::wait(io::Task<T> task) {
  io::Timer stop_check(loop_, [this] {
    if (access_.is_stopping) client_.reset();
  });
  stop_check.start(kStopCheckMs, kStopCheckMs);
  T result;
  io::run_task(loop_, [&] { return store_result(task, result); });
  return access_.is_stopping ? fail(Errc::closed) : std::move(result);
}

Result<std::size_t> AccountingReader::read_configuration() {
  FLURM_TRY(const rpc::Response response,
            wait(client_->call(wire::MsgType::DBD_GET_CONFIG, wire::ConfigName{"slurmdbd.conf"}, kQueryTimeoutMs)));
  // From protocol 26.05 on, the response omits PrivateData, which must then be assumed. Prefer the protocol before it.
  auto newest =
      static_cast<std::size_t>(std::ranges::find(wire::kVersions, wire::v26_05) - wire::kVersions.begin() - 1);
  const auto settings = response.is<wire::ConfigList>() ? response.as<wire::ConfigList>() : wire::ConfigList();
  bool hides_jobs = true;
  for (const wire::ConfigKeyPair& each : settings.list) {
    if (each.name == "PrivateData")
      hides_jobs = conf::lower(each.value).contains("job") || conf::lower(each.value).contains("all");
    for (std::size_t i = 0; each.name == "SLURMDBD_VERSION" && i < newest; ++i)
      if (each.value.starts_with(wire::release_name(wire::kVersions[i]))) newest = i;
  }
  if (const Viewer& viewer = asked_.viewer; hides_jobs && !viewer.is_operator)
    only_accounts_ = viewer.is_known() ? acct::coordinated(*asked_.state->books, viewer.name) : acct::Coordinated();
  return newest;
}

Result<void> AccountingReader::connect_to(const rpc::Address& host) {
  std::size_t version = access_.version;
  for (std::size_t attempt = 0; attempt <= wire::kVersions.size(); ++attempt) {
    wire::PersistInit greeting;
    greeting.version = wire::kVersions[version];
    greeting.cluster_name = asked_.config->cluster_name;
    greeting.persist_type = wire::persist_dbd;
    auto opened =
        wait(rpc::PersistentClient::open(loop_, munge_ ? *munge_ : access_.authenticator, host, greeting,
                                         {.timeout_ms = kConnectTimeoutMs, .frame_bytes_max = kResponseBytesMax}));
    if (!opened) {
      if (opened.error().code != Errc::unexpected_msg) return fail(opened.error());
      version = (version + 1) % wire::kVersions.size();
      continue;
    }
    client_ = std::move(*opened);
    FLURM_TRY(const std::size_t newest, read_configuration());
    access_.version = version;
    if (newest <= std::exchange(version, newest)) return {};
  }
  return fail(Errc::unexpected_msg, "{} refuses the connection", host.text());
}

Result<void> AccountingReader::connect() {
  const std::vector<rpc::Address> hosts = ctld::accounting_hosts(*asked_.config);
  if (hosts.empty()) return fail(Errc::not_supported, "past jobs need an accounting daemon (AccountingStorageType)");
  if (access_.authenticator.plugin() == wire::AuthSection::munge)
    munge_.emplace(ctld::accounting_munge_socket(*asked_.config));
  Result<void> connected;
  for (const rpc::Address& host : hosts)
    if (connected = connect_to(host); connected) return {};
  client_.reset();
  return fail(Errc::db_connection, "accounting is unavailable: {}", connected.error().text);
}

Result<std::vector<wire::JobRec>> AccountingReader::jobs(wire::JobCond condition) {
  constexpr std::uint32_t kAnyScheduler = 1;  // SLURMDB_JOB_FLAG_NOTSET
  if (!client_) FLURM_TRY_VOID(connect());
  condition.cluster_list = {asked_.config->cluster_name};
  condition.db_flags = kAnyScheduler;
  condition.flags |= wire::JobCond::no_truncation;
  auto response = wait(client_->call(wire::MsgType::DBD_GET_JOBS_COND, condition, kQueryTimeoutMs));
  if (!response)
    return fail(Errc::db_connection, "accounting is unavailable, or the search finds too many jobs: {}",
                response.error().text);
  if (response->is<wire::JobList>()) return response->take<wire::JobList>().list;
  const auto refused = ctld::accounting_rc(*response);
  return fail(Errc::db_connection, "accounting is unavailable: {}", refused ? refused->comment : refused.error().text);
}

bool AccountingReader::shows(const wire::JobRec& job) const {
  return asked_.viewer.jobs.shows(job.uid, job.account, job.mcs_label) &&
         (!only_accounts_ || job.uid == asked_.viewer.uid || only_accounts_->contains(job.account));
}

}  // namespace flurm::api
