// state_files/files.cpp — see files.hpp.
#include "state_files/files.hpp"
#include "wire/msg_type.hpp"

namespace flurm::slurmstate {

using codec::Archive, codec::since, codec::until;

namespace {

/// Records without a count, up to the end of the file.
template <class T>
struct ToTheEnd {
  std::vector<T>& list;

  void code(Archive& ar) {
    std::uint32_t count = 0;
    ar.begin_list(codec::ListForm::bare, count);
    for (std::size_t i = 0; ar.fills() ? ar.ok() && !ar.ahead().empty() : i < list.size(); ++i) {
      ar.next_item();
      ar.item(ar.fills() ? list.emplace_back() : list[i]);
    }
    ar.end_list();
  }
};
template <class T>
ToTheEnd<T> to_the_end(std::vector<T>& list) {
  return {list};
}

template <class Rest>
void headed(Archive& ar, Header& m, Rest rest) {
  ar("protocol", m.protocol);
  if (!wire::released(m.protocol))
    ar.reject(fmt::format("unsupported protocol version {:#x}; supported: Slurm {} to {}", m.protocol,
                          wire::release_name(wire::kOldestVersion), wire::release_name(wire::kNewestVersion)));
  ar("written", m.written);
  ar.in_version(m.protocol, rest);
}

template <class Rest>
void tagged(Archive& ar, Header& m, Rest rest) {
  constexpr std::string_view kTag = "PROTOCOL_VERSION";
  std::string tag(kTag);
  ar("tag", tag);
  if (tag != kTag) ar.reject("not a slurmctld state file");
  headed(ar, m, rest);
}

}  // namespace

void fields(Archive& ar, JobFile& m) {
  tagged(ar, m, [&] {
    ar("next_job_id", m.next_job_id);
    ar("last_backfill", m.last_backfill);
    ar("jobs", to_the_end(m.jobs));
  });
}

void fields(Archive& ar, NodeFile& m) {
  tagged(ar, m, [&] {
    ar("suspend_exc_nodes", m.suspend_exc_nodes, since(wire::v23_02));
    ar("suspend_exc_parts", m.suspend_exc_parts, since(wire::v23_02));
    ar("suspend_exc_states", m.suspend_exc_states, since(wire::v23_02));
    ar("login_nodes", m.login_nodes, since(wire::v23_11));
    ar("node_record_count", m.node_record_count, since(wire::v26_05));
    ar("nodes", to_the_end(m.nodes));
  });
}

void fields(Archive& ar, PartitionFile& m) {
  tagged(ar, m, [&] { ar("partitions", to_the_end(m.partitions)); });
}

void fields(Archive& ar, ReservationFile& m) {
  tagged(ar, m, [&] {
    ar("last_id", m.last_id);
    ar("reservations", to_the_end(m.reservations));
  });
}

void fields(Archive& ar, TriggerFile& m) {
  tagged(ar, m, [&] { ar("triggers", to_the_end(m.triggers)); });
}

void fields(Archive& ar, TresFile& m) {
  headed(ar, m, [&] { ar("lists", to_the_end(m.lists)); });
}

void fields(Archive& ar, User& m) {
  ar("present", codec::unused(true), since(wire::v25_11));
  ar("admin_level", m.admin_level);
  ar("assoc_list", m.assoc_list);
  ar("coord_accts", m.coord_accts);
  ar("def_qos_id", m.def_qos_id, since(wire::v25_11));
  ar("default_acct", m.default_acct);
  ar("default_wckey", m.default_wckey);
  ar("flags", m.flags);
  ar("name", m.name);
  ar("old_name", m.old_name);
  ar("uid", m.uid);
  ar("wckey_list", m.wckey_list);
}

void fields(Archive& ar, Wckey& m) {
  ar("periods", m.periods);
  ar("cluster", m.cluster);
  ar("flags", m.flags);
  ar("id", m.id);
  ar("is_def", m.is_def);
  std::optional name = m.name;
  ar("name", name);
  if (ar.fills()) m.name = name.value_or("");
  ar("uid", m.uid);
  ar("user", m.user);
}

void fields(Archive& ar, BooksSection& m) {
  ar("type", m.type);
  switch (static_cast<wire::MsgType>(m.type)) {
    case wire::MsgType::DBD_ADD_USERS:
      ar("users", m.users);
      break;
    case wire::MsgType::DBD_ADD_RES:
      ar("resources", m.resources);
      break;
    case wire::MsgType::DBD_ADD_QOS:
      ar("qos", m.qos);
      break;
    case wire::MsgType::DBD_ADD_WCKEYS:
      ar("wckeys", m.wckeys);
      break;
    case wire::MsgType::DBD_ADD_ASSOCS:
      ar("assocs", m.assocs);
      break;
    default:
      ar.reject("unknown list type");
  }
  ar("return_code", m.return_code);
}

void fields(Archive& ar, BooksFile& m) {
  headed(ar, m, [&] { ar("sections", to_the_end(m.sections)); });
}

void fields(Archive& ar, Usage& m) {
  ar("id", m.id);
  ar("raw", codec::text_f64(m.raw));
  ar("tres", m.tres);
  ar("wall", m.wall);
}

void fields(Archive& ar, UsageFile& m) {
  headed(ar, m, [&] { ar("records", to_the_end(m.records)); });
}

void fields(Archive& ar, FederatedJob& m) {
  ar("cluster_lock", m.cluster_lock);
  ar("job_id", m.job_id);
  ar("siblings_active", m.siblings_active);
  ar("siblings_viable", m.siblings_viable);
  ar("updating_sibs", m.updating_sibs);
  ar("updating_time", m.updating_time);
}

void fields(Archive& ar, RemoteDependency& m) {
  ar("array_job_id", m.array_job_id);
  ar("array_task_id", m.array_task_id);
  ar("depend_list", m.depend_list);
  ar("dependency", m.dependency);
  ar("is_array", m.is_array);
  ar("job_id", m.step_id.job_id, until(wire::v25_11));
  ar("name", m.name);
  ar("step_id", m.step_id, since(wire::v25_11));
  ar("user_id", m.user_id);
}

void fields(Archive& ar, FederationFile& m) {
  headed(ar, m, [&] {
    ar("federation", codec::present_u8(m.federation));
    ar("jobs", m.jobs);
    ar("dependencies", m.dependencies);
  });
}

void fields(Archive& ar, ConfigFile& m) {
  headed(ar, m, [&] { ar("accounting_storage_type", m.accounting_storage_type); });
}

void fields(Archive& ar, DecayFile& m) {
  ar("last_ran", m.last_ran);
  ar("last_reset", m.last_reset);
}

}  // namespace flurm::slurmstate
