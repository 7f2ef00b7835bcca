// state_files/files.hpp — the files that are packed as messages are: read to the last byte, and written.
#pragma once
#include <optional>
#include "base/slurm_releases.hpp"
#include "codec/pack.hpp"
#include "codec/unpack.hpp"
#include "state_files/cluster.hpp"
#include "state_files/job.hpp"
#include "wire/msg/dbd_messages.hpp"

namespace flurm::slurmstate {

/// What a file begins with. All that follows is in this protocol.
struct Header {
  std::uint16_t protocol = 0;
  TimeS written;
};

struct JobFile : Header {
  static constexpr const char* name = "job_state";
  std::uint32_t next_job_id = 0;
  TimeS last_backfill;
  std::vector<Job> jobs;
};
void fields(codec::Archive& ar, JobFile& m);

struct NodeFile : Header {
  static constexpr const char* name = "node_state";
  std::string suspend_exc_nodes, suspend_exc_parts, suspend_exc_states;
  std::optional<std::vector<LoginNode>> login_nodes;
  std::uint32_t node_record_count = 0;
  std::vector<Node> nodes;
};
void fields(codec::Archive& ar, NodeFile& m);

struct PartitionFile : Header {
  static constexpr const char* name = "part_state";
  std::vector<Partition> partitions;
};
void fields(codec::Archive& ar, PartitionFile& m);

struct ReservationFile : Header {
  static constexpr const char* name = "resv_state";
  std::uint32_t last_id = 0;
  std::vector<Reservation> reservations;
};
void fields(codec::Archive& ar, ReservationFile& m);

struct TriggerFile : Header {
  static constexpr const char* name = "trigger_state";
  std::vector<Trigger> triggers;
};
void fields(codec::Archive& ar, TriggerFile& m);

struct TresFile : Header {
  static constexpr const char* name = "last_tres";
  std::vector<wire::TresList> lists;  // one, or none
};
void fields(codec::Archive& ar, TresFile& m);

/// As wire::UserRec, which does not tell empty lists and texts from absent ones.
struct User {
  std::uint16_t admin_level = 0;
  std::uint32_t def_qos_id = kNoVal32, flags = 0, uid = kNoVal32;
  std::string name, old_name;
  std::optional<std::string> default_acct, default_wckey;
  std::optional<std::vector<wire::AssocRec>> assoc_list;
  std::optional<std::vector<wire::CoordRec>> coord_accts;
  std::optional<std::vector<wire::WckeyRec>> wckey_list;
};
void fields(codec::Archive& ar, User& m);

/// The same for wire::WckeyRec: that of users without a key has an empty name.
struct Wckey : wire::WckeyRec {
  std::optional<std::vector<wire::AccountingRec>> periods;
};
void fields(codec::Archive& ar, Wckey& m);

/// The one list that `type`, the number of the request which would add its records, says.
struct BooksSection {
  std::uint16_t type = 0;
  std::vector<User> users;
  std::vector<wire::ResRec> resources;
  std::vector<wire::QosRec> qos;
  std::vector<Wckey> wckeys;
  std::vector<wire::AssocRec> assocs;
  std::uint32_t return_code = 0;
};
void fields(codec::Archive& ar, BooksSection& m);

struct BooksFile : Header {
  static constexpr const char* name = "assoc_mgr_state";
  std::vector<BooksSection> sections;
};
void fields(codec::Archive& ar, BooksFile& m);

struct Usage {
  std::uint32_t id = 0;
  double raw = 0;
  std::string tres;        // "1=12.500000,2=…"
  std::uint32_t wall = 0;  // s
};
void fields(codec::Archive& ar, Usage& m);

struct UsageFile : Header {
  std::vector<Usage> records;
};
void fields(codec::Archive& ar, UsageFile& m);
/// Of users only: accounts have the sums.
struct AssocUsageFile : UsageFile {
  static constexpr const char* name = "assoc_usage";
};
struct QosUsageFile : UsageFile {
  static constexpr const char* name = "qos_usage";
};

struct FederatedJob {
  std::uint32_t cluster_lock = 0, job_id = 0;
  std::uint64_t siblings_active = 0, siblings_viable = 0;
  std::array<std::uint32_t, 64> updating_sibs{};
  std::array<TimeS, 64> updating_time{};
};
void fields(codec::Archive& ar, FederatedJob& m);

struct RemoteDependency {
  wire::StepId step_id;
  std::uint32_t array_job_id = 0, array_task_id = 0, user_id = 0;
  std::vector<Dependency> depend_list;
  std::string dependency, name;
  bool is_array = false;
};
void fields(codec::Archive& ar, RemoteDependency& m);

struct FederationFile : Header {
  static constexpr const char* name = "fed_mgr_state";
  std::optional<wire::FederationRec> federation;
  std::optional<std::vector<FederatedJob>> jobs;
  std::optional<std::vector<RemoteDependency>> dependencies;
};
void fields(codec::Archive& ar, FederationFile& m);

struct ConfigFile : Header {
  static constexpr const char* name = "last_config_lite";
  std::string accounting_storage_type;
};
void fields(codec::Archive& ar, ConfigFile& m);

struct DecayFile {
  static constexpr const char* name = "priority_last_decay_ran";
  TimeS last_ran, last_reset;
};
void fields(codec::Archive& ar, DecayFile& m);

/// Errors: corrupt, with the file's name, the field and the offset.
template <class File>
Result<File> read(std::string_view bytes) {
  auto file = codec::unpack<File>(bytes, wire::kOldestVersion);
  if (!file) return fail(Errc::corrupt, "{}: {}", File::name, file.error().text);
  return file;
}

/// In the protocol of its header.
template <class File>
std::string write(const File& file) {
  return codec::pack(file, wire::kOldestVersion);
}

/// Calls `visit` with an empty file of each kind.
template <class Visit>
void for_each_file(Visit visit) {
  const auto each = [&](const auto&... file) { (visit(file), ...); };
  each(JobFile{}, NodeFile{}, PartitionFile{}, ReservationFile{}, TriggerFile{}, TresFile{}, BooksFile{},
       AssocUsageFile{}, QosUsageFile{}, FederationFile{}, ConfigFile{}, DecayFile{});
}

}  // namespace flurm::slurmstate
