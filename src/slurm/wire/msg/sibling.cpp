// wire/msg/sibling.cpp — see sibling.hpp.
#include "wire/msg/sibling.hpp"

#include "base/slurm_releases.hpp"
#include "codec/archive.hpp"

namespace flurm::wire {

using namespace codec;

void fields(Archive& ar, BatchedMessage& m) {
  auto size = static_cast<std::uint32_t>(m.bytes.size());
  ar("size", size);
  ar("bytes", bytes(m.bytes));
}

void fields(Archive& ar, MessageBatch& m) { ar("messages", m.messages); }

void fields(Archive& ar, SiblingMessage& m) {
  ar("cluster_id", m.cluster_id);
  ar("data_type", m.data_type);
  ar("data_version", m.data_version);
  ar("fed_siblings", m.fed_siblings);
  ar("group_id", m.group_id, since(v23_02));
  ar("job_id", m.step_id.job_id, until(v25_11));
  ar("job_state", m.job_state);
  ar("return_code", m.return_code);
  ar("start_time", m.start_time);
  ar("resp_host", m.resp_host);
  ar("req_uid", m.req_uid);
  ar("sib_msg_type", m.sib_msg_type);
  ar("step_id", m.step_id, since(v25_11));
  ar("submit_host", m.submit_host);
  ar("submit_proto_ver", m.submit_proto_ver, since(v23_11));
  ar("user_id", m.user_id, since(v23_02));
  std::uint16_t has_data = !m.data.empty() || ar.kind() == Kind::layout;
  if (ar.kind() != Kind::fuzz) ar("has_data", has_data);  // random bytes would not be a valid nested body
  if (has_data) ar("data", rest(m.data));
}

void fields(Archive& ar, RemoteDependencies& m) {
  ar("array_job_id", m.array_job_id);
  ar("array_task_id", m.array_task_id);
  ar("dependency", m.dependency);
  ar("is_array", m.is_array);
  ar("job_id", m.step_id.job_id, until(v25_11));
  ar("job_name", m.job_name);
  ar("step_id", m.step_id, since(v25_11));
  ar("user_id", m.user_id);
}

void fields(Archive& ar, DependencyResult& m) {
  ar("array_task_id", m.array_task_id);
  ar("depend_type", m.depend_type);
  ar("depend_flags", m.depend_flags);
  ar("depend_state", m.depend_state);
  ar("depend_time", m.depend_time);
  ar("job_id", m.job_id);
  ar("parsed_array_task_id", m.parsed_array_task_id, since(v25_11));
  ar("singleton_bits", m.singleton_bits);
}

void fields(Archive& ar, DependencyResults& m) {
  ar("depend_list", m.depend_list);
  job_or_step_id(ar, m.step_id);
}

}  // namespace flurm::wire
