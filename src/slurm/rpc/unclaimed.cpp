// rpc/unclaimed.cpp — see unclaimed.hpp.
#include "rpc/unclaimed.hpp"

#include <sys/wait.h>

#include "codec/unpack.hpp"
#include "wire/msg/allocation.hpp"
#include "wire/msg/job_control.hpp"

namespace flurm::rpc {
namespace {

std::optional<JobId> allocated_job(const AllocationReply& reply) {
  if (reply.type == wire::MsgType::RESPONSE_RESOURCE_ALLOCATION) {
    const auto one = codec::unpack<wire::ResourceAllocationResponse>(reply.body, reply.version);
    if (one) return one->step_id.job_id;
  } else if (reply.type == wire::MsgType::RESPONSE_HET_JOB_ALLOCATION) {
    const auto all = codec::unpack<wire::HetJobAllocation>(reply.body, reply.version);
    if (all && !all->components.empty()) return all->components.front().step_id.job_id;
  }
  return std::nullopt;
}

}  // namespace

bool requests_allocation(wire::MsgType type) {
  return type == wire::MsgType::REQUEST_RESOURCE_ALLOCATION || type == wire::MsgType::REQUEST_HET_JOB_ALLOCATION;
}

bool needs_waiting_client(wire::MsgType type) {
  return requests_allocation(type) || type == wire::MsgType::REQUEST_JOB_STEP_CREATE;
}

std::optional<Request> release_request(const AllocationReply& reply) {
  const std::optional<JobId> job = allocated_job(reply);
  if (!job) return std::nullopt;
  auto completion = std::make_shared<wire::CompleteJobAllocation>();
  completion->step_id.job_id = *job;
  completion->job_rc = W_EXITCODE(1, 0);
  Request request;
  request.header.version = reply.version;
  request.header.msg_type = wire::MsgType::REQUEST_COMPLETE_JOB_ALLOCATION;
  request.identity = reply.client;
  request.authenticated = true;
  request.peer = reply.peer;
  request.frame = codec::pack(*completion, reply.version);
  request.message = std::move(completion);
  return request;
}

}  // namespace flurm::rpc
