// wire/msg/sibling.hpp — messages between the controllers of a federation.
#pragma once
#include <string>
#include <vector>

#include "wire/step_id.hpp"

namespace flurm::wire {

/// A message type (u16) and its body.
struct BatchedMessage {
  std::string bytes;
  bool operator==(const BatchedMessage&) const = default;
};
void fields(codec::Archive& ar, BatchedMessage& m);

/// REQUEST_CTLD_MULT_MSG, and RESPONSE_CTLD_MULT_MSG with one return code per request.
struct MessageBatch {
  std::vector<BatchedMessage> messages;
  bool operator==(const MessageBatch&) const = default;
};
void fields(codec::Archive& ar, MessageBatch& m);

/// REQUEST_SIB_MSG, REQUEST_SIB_JOB_LOCK and REQUEST_SIB_JOB_UNLOCK.
struct SiblingMessage {
  std::uint32_t cluster_id = 0;
  std::uint16_t data_type = 0, data_version = 0;
  std::uint64_t fed_siblings = 0;
  std::uint32_t group_id = 0, job_state = 0, return_code = 0, req_uid = 0, user_id = 0;
  StepId step_id;
  TimeS start_time;
  std::string resp_host, submit_host;
  std::uint16_t sib_msg_type = 0, submit_proto_ver = 0;
  std::string data;  ///< a body of `data_type`
  bool operator==(const SiblingMessage&) const = default;
};
void fields(codec::Archive& ar, SiblingMessage& m);

/// REQUEST_SEND_DEP.
struct RemoteDependencies {
  std::uint32_t array_job_id = 0, array_task_id = kNoVal32, user_id = 0;
  std::string dependency, job_name;
  bool is_array = false;
  StepId step_id;
  bool operator==(const RemoteDependencies&) const = default;
};
void fields(codec::Archive& ar, RemoteDependencies& m);

struct DependencyResult {
  std::uint32_t array_task_id = kNoVal32;
  std::uint16_t depend_type = 0, depend_flags = 0;
  std::uint32_t depend_state = 0, depend_time = 0;
  JobId job_id;
  std::uint32_t parsed_array_task_id = kNoVal32;
  std::uint64_t singleton_bits = 0;
  bool operator==(const DependencyResult&) const = default;
};
void fields(codec::Archive& ar, DependencyResult& m);

/// REQUEST_UPDATE_ORIGIN_DEP.
struct DependencyResults {
  std::vector<DependencyResult> depend_list;
  StepId step_id;
  bool operator==(const DependencyResults&) const = default;
};
void fields(codec::Archive& ar, DependencyResults& m);

}  // namespace flurm::wire
