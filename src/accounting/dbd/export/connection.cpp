// dbd/export/connection.cpp — see connection.hpp.
#include "dbd/export/connection.hpp"

#include <optional>
#include "base/slurm_releases.hpp"
#include "rpc/accounting.hpp"
#include "wire/msg/dbd_messages.hpp"

namespace flurm::dbd {
namespace {

/// A rollup of months is one request.
constexpr std::uint64_t kExportRequestMs = std::uint64_t{12} * 3600 * 1000;

template <class T>
io::Task<> store_result(io::Loop& loop, io::Task<T> task, std::optional<T>& result) {
  result = co_await task;
  loop.stop();
}

template <class T>
T run_blocking(io::Loop& loop, io::Task<T> task) {
  std::optional<T> result;
  io::spawn(store_result(loop, std::move(task), result));
  while (!result) loop.run();
  return std::move(*result);
}

rpc::Address daemon_address(const conf::SlurmdbdConf& conf) {
  return {conf.dbd_addr.empty() ? conf.dbd_host : conf.dbd_addr, conf.dbd_port};
}

}  // namespace

Result<void> SlurmdbdConnection::open() {
  const rpc::AccountingOptions options{.greeting = {.version = wire::kOldestVersion, .cluster_name = "flurm-export"},
                                       .query_timeout_ms = kExportRequestMs};
  auto opened =
      run_blocking(loop_, rpc::connect_to_accounting(loop_, authenticator_, daemon_address(conf_), options, client_));
  if (!opened)
    return fail(opened.error().code, "cannot connect to slurmdbd, which must be running: {}", opened.error().text);
  rpc::AccountingSettings& settings = *opened;
  if (settings.empty()) return fail(Errc::unexpected_msg, "slurmdbd did not return its configuration");
  if (settings["StorageLoc"] != conf_.storage_loc || settings["StorageType"] != conf_.storage_type ||
      settings["StorageHost"] != conf_.storage_host)
    return fail(Errc::einval, "the daemon on port {} uses the database {}, not {}: stop flurmdbd, and start slurmdbd",
                conf_.dbd_port, settings["StorageLoc"], conf_.storage_loc);
  version_ = client_->version();
  return {};
}

Result<void> SlurmdbdConnection::use_cluster(const std::string& cluster) {
  client_.reset();
  const rpc::Address address = daemon_address(conf_);
  const wire::PersistInit greeting{.version = version_, .cluster_name = cluster, .persist_type = wire::persist_dbd};
  FLURM_TRY(client_, run_blocking(loop_, rpc::PersistentClient::open(loop_, authenticator_, address, greeting, {})));
  return {};
}

Result<rpc::Response> SlurmdbdConnection::call(wire::MsgType type, std::string body) {
  FLURM_TRY(rpc::Response response, run_blocking(loop_, client_->call(type, std::move(body), kExportRequestMs)));
  std::uint32_t code = 0;
  std::string comment;
  if (response.is<wire::PersistRc>()) {
    code = response.as<wire::PersistRc>().rc;
    comment = response.as<wire::PersistRc>().comment;
  } else if (response.is<wire::DbdIdRc>()) {
    code = response.as<wire::DbdIdRc>().return_code;
  } else if (response.is<wire::NameList>()) {
    code = response.as<wire::NameList>().return_code;
  }
  using Tres = wire::DbdClusterTres;
  if (code == 0 || code == Tres::first_registration || code == Tres::tres_changed || code == Tres::nodes_changed)
    return response;
  return fail(Errc::error, "slurmdbd rejected {}: {}", wire::msg_type_name(type),
              comment.empty() ? errc_text(static_cast<Errc>(code)) : comment);
}

Result<void> SlurmdbdConnection::end_transaction(bool commits) {
  FLURM_TRY_VOID(send(wire::MsgType::DBD_FINI, wire::DbdFini{.commit = commits}));
  return {};
}

bool SlurmdbdConnection::reaches_controller(const rpc::Address& address) {
  rpc::Client client(loop_, authenticator_);
  return run_blocking(loop_, client.call(address, wire::MsgType::REQUEST_PING, std::string(), version_, {}))
      .has_value();
}

}  // namespace flurm::dbd
