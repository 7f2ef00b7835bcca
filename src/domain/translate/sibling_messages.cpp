// translate/sibling_messages.cpp — see sibling_messages.hpp.
#include "translate/sibling_messages.hpp"

#include <algorithm>

#include "base/slurm_releases.hpp"
#include "codec/pack.hpp"
#include "codec/unpack.hpp"
#include "model/dependency.hpp"
#include "model/job_attributes.hpp"
#include "wire/msg/job_control.hpp"
#include "wire/msg/job_info.hpp"

namespace flurm::ctld {
namespace {

/// Part of the stored format: it does not follow new Slurm releases.
constexpr std::uint16_t kStoredRequestVersion = wire::v26_05;

/// SiblingMessage::sib_msg_type (slurm 26.05 src/slurmctld/fed_mgr.c).
constexpr std::uint16_t kSubmitInteractive = 7;
constexpr std::pair<fed::Kind, std::uint16_t> kSiblingTypes[] = {
    {fed::Kind::cancel, 1},   {fed::Kind::complete, 2}, {fed::Kind::requeue, 4},
    {fed::Kind::start, 5},    {fed::Kind::submit, 6},   {fed::Kind::submit, kSubmitInteractive},
    {fed::Kind::rejected, 8}, {fed::Kind::sync, 9},     {fed::Kind::update, 10},
    {fed::Kind::updated, 11}};
constexpr std::uint16_t kDependencyIsRemote = 2;

/// Slurm accepts these from a sibling as if root had set them, and dependencies and holds are the origin's.
void clear_origin_fields(wire::JobDesc& desc) {
  desc.priority = desc.site_factor = kNoVal32;
  desc.dependency.reset();
  desc.job_id_str.reset();
  desc.step_id = {};
}

void put_spare_number(wire::SiblingMessage& m, std::uint64_t number) {
  m.job_state = static_cast<std::uint32_t>(number >> 32);
  m.return_code = static_cast<std::uint32_t>(number);
}
std::uint64_t spare_number(const wire::SiblingMessage& m) { return std::uint64_t{m.job_state} << 32 | m.return_code; }

template <class Body>
void nest(wire::SiblingMessage& m, wire::MsgType type, const Body& body, std::uint16_t version) {
  m.data_type = static_cast<std::uint16_t>(type);
  m.data_version = version;
  m.data = codec::pack(body, version);
}

void put_submission(wire::SiblingMessage& m, const state::ClusterState& state, const model::Job& job,
                    const fed::Message& message, std::uint16_t version) {
  const model::JobRequest& request = *job.request;
  wire::JobDesc desc = stored_request(job.fed->request);
  if (request.batch) desc.script = job.payload->script.str();
  desc.environment = job.payload->environment.strings();
  desc.begin_time = request.begin_time;
  desc.restart_cnt = static_cast<std::uint16_t>(job.restart_count);
  desc.origin_cluster = state.settings.cluster_name;
  desc.user_id = m.user_id = request.user_id;
  desc.group_id = m.group_id = request.group_id;
  desc.alloc_node = m.submit_host = request.alloc_node;
  m.resp_host = request.resp_host;
  m.submit_proto_ver = std::min(request.client_version, version);
  m.fed_siblings = message.viable;
  put_spare_number(m, message.number);
  if (!request.batch) m.sib_msg_type = kSubmitInteractive;
  // Before 23.11, the body's version is taken for the client's.
  nest(m, request.batch ? wire::MsgType::REQUEST_SUBMIT_BATCH_JOB : wire::MsgType::REQUEST_RESOURCE_ALLOCATION, desc,
       version < wire::v23_11 ? m.submit_proto_ver : version);
}

wire::JobInfoArray job_list(const fed::Message& sync) {
  wire::JobInfoArray list{.last_update = sync.time};
  for (const fed::JobSummary& job : sync.jobs) {
    wire::JobInfo& info = list.job_array.emplace_back();
    info.step_id.job_id = job.id;
    info.job_state = job.state;
    info.exit_code = job.exit_code;
    info.start_time = info.end_time = job.start_time;
  }
  return list;
}

SiblingFrame dependency_frame(model::ClusterId self, const fed::Message& message, std::uint16_t version) {
  wire::StepId id;
  id.job_id = message.job;
  if (message.kind == fed::Kind::watch) {
    const wire::RemoteDependencies m{.user_id = message.uid,
                                     .dependency = model::dependencies_text(message.dependencies),
                                     .job_name = message.text,
                                     .step_id = id};
    return {wire::MsgType::REQUEST_SEND_DEP, codec::pack(m, version)};
  }
  wire::DependencyResults m{.step_id = id};
  for (const model::Dependency& each : message.dependencies)
    m.depend_list.push_back(
        {.array_task_id = each.job.v == 0 ? 0 : each.task,  // as Slurm stores a singleton

         .depend_type = static_cast<std::uint16_t>(each.type),
         .depend_state = static_cast<std::uint32_t>(each.state),
         .depend_time = each.after_minutes * 60,
         .job_id = each.job,
         .parsed_array_task_id = each.task,
         .singleton_bits = each.type == model::Dependency::Type::singleton ? model::cluster_bit(self) : 0});
  return {wire::MsgType::REQUEST_UPDATE_ORIGIN_DEP, codec::pack(m, version)};
}

Result<FromSibling> decode_dependencies(const SiblingFrame& frame, std::uint16_t version) {
  using model::Dependency;
  if (frame.type == wire::MsgType::REQUEST_SEND_DEP) {
    FLURM_TRY(const auto m, codec::unpack<wire::RemoteDependencies>(frame.body, version));
    FLURM_TRY(auto list, model::parse_dependencies(m.dependency));
    return FromSibling{{.kind = fed::Kind::watch,
                        .job = m.step_id.job_id,
                        .uid = m.user_id,
                        .text = m.job_name,
                        .dependencies = std::move(list)}};
  }
  FLURM_TRY(const auto m, codec::unpack<wire::DependencyResults>(frame.body, version));
  FromSibling out{{.kind = fed::Kind::resolved, .job = m.step_id.job_id}};
  for (const wire::DependencyResult& each : m.depend_list) {
    if (each.depend_state > static_cast<std::uint32_t>(Dependency::State::failed))
      return fail(Errc::corrupt, "invalid dependency state {}", each.depend_state);
    if (!(each.depend_flags & kDependencyIsRemote))
      out.message.dependencies.push_back({.type = static_cast<Dependency::Type>(each.depend_type),
                                          .job = each.job_id,
                                          .task = each.job_id.v == 0 ? kNoVal32 : each.array_task_id,
                                          .after_minutes = each.depend_time / 60,
                                          .state = static_cast<Dependency::State>(each.depend_state)});
  }
  return out;
}

void take_submission(FromSibling& out, const wire::SiblingMessage& m, std::uint16_t version) {
  out.message = {.kind = fed::Kind::submit,
                 .job = m.step_id.job_id,
                 .number = spare_number(m),
                 .viable = m.fed_siblings,
                 .run = out.desc->restart_cnt};
  out.interactive = m.sib_msg_type == kSubmitInteractive;
  out.client_version = wire::supported(m.submit_proto_ver) ? m.submit_proto_ver : std::min(m.data_version, version);
  out.desc->alloc_node = m.submit_host;
  out.desc->resp_host = m.resp_host;
  if (version >= wire::v23_02) {
    out.desc->user_id = m.user_id;
    out.desc->group_id = m.group_id;
  }
}

Result<void> take_nested(FromSibling& out, const wire::SiblingMessage& m, std::uint16_t session) {
  // 24.11 to 26.05 repack the body for an older sibling, but leave its version as it was.
  const std::uint16_t version = std::min(m.data_version, session);
  if (!m.data.empty() && !wire::supported(version))
    return fail(Errc::corrupt, "unsupported protocol version {:#x}", version);
  fed::Message& message = out.message;
  if (message.kind == fed::Kind::submit || message.kind == fed::Kind::update) {
    FLURM_TRY(out.desc, codec::unpack<wire::JobDesc>(m.data, version));
    clear_origin_fields(*out.desc);
    message.viable = out.desc->fed_siblings_viable;
    if (message.kind == fed::Kind::submit) take_submission(out, m, session);
  } else if (message.kind == fed::Kind::cancel) {
    FLURM_TRY(const auto kill, codec::unpack<wire::JobStepKill>(m.data, version));
    message.job = kill.step_id.job_id;
    message.signal = kill.signal;
    message.flags = kill.flags;
  } else if (message.kind == fed::Kind::requeue) {
    FLURM_TRY(const auto requeue, codec::unpack<wire::JobRequeue>(m.data, version));
    message.flags = requeue.flags;
  } else if (message.kind == fed::Kind::sync) {
    FLURM_TRY(const auto list, codec::unpack<wire::JobInfoArray>(m.data, version));
    for (const wire::JobInfo& job : list.job_array)
      message.jobs.push_back({job.step_id.job_id, job.job_state, job.exit_code, job.start_time});
    std::ranges::sort(message.jobs, {}, &fed::JobSummary::id);
    message.received = spare_number(m);
  }
  return {};
}

}  // namespace

wire::JobDesc stored_request(std::string_view bytes) {
  return codec::unpack<wire::JobDesc>(bytes, kStoredRequestVersion).value_or(wire::JobDesc{});
}

std::string sibling_request(wire::JobDesc desc) {
  clear_origin_fields(desc);
  desc.script.reset();
  desc.environment.clear();
  return codec::pack(desc, kStoredRequestVersion);
}

std::string updated_request(std::string_view request, const wire::JobDesc& update) {
  static const wire::JobDesc kUnchanged;
  wire::JobDesc desc = stored_request(request);
  const auto merge = [&](auto member) {
    if (member(update) != member(kUnchanged)) member(desc) = member(update);
  };
  model::for_each_job_attribute([&](auto attribute, auto member) {
    if constexpr (attribute.has(model::job_rule::asked | model::job_rule::changes)) merge(member);
  });
  if (update.partition) desc.partition = update.partition;
  if (update.clusters) desc.clusters = update.clusters;
  return sibling_request(std::move(desc));
}

std::string sibling_update(wire::JobDesc update) {
  update.alloc_sid = update.user_id = update.group_id = kNoVal32;
  return sibling_request(std::move(update));
}

std::optional<SiblingFrame> encode_for_sibling(const state::ClusterState& state, model::ClusterId to,
                                               const fed::Message& message, std::uint16_t version) {
  using enum wire::MsgType;
  if (!fed::is_numbered(message.kind)) return dependency_frame(state.federation.self, message, version);
  wire::SiblingMessage m{.cluster_id = state.federation.self,
                         .fed_siblings = message.number,
                         .job_state = message.state,
                         .return_code = message.code,
                         .req_uid = message.uid,
                         .start_time = message.time};
  m.step_id.job_id = message.job;
  if (message.kind == fed::Kind::lock) return SiblingFrame{REQUEST_SIB_JOB_LOCK, codec::pack(m, version)};
  if (message.kind == fed::Kind::unlock) return SiblingFrame{REQUEST_SIB_JOB_UNLOCK, codec::pack(m, version)};
  m.sib_msg_type = std::ranges::find(kSiblingTypes, message.kind, [](const auto& row) { return row.first; })->second;
  if (message.kind == fed::Kind::submit) {
    const model::Job* job = state.job(message.job);
    // Slurm would replace the copy that it is running. The others have a revocation queued behind this message.
    if (!job || !job->fed || job->restart_count != message.run ||
        (job->fed->holder == to && !state.federation.sibling(to)->runs_flurm()) ||
        !(job->fed->active & model::cluster_bit(to)))
      return std::nullopt;
    put_submission(m, state, *job, message, version);
  } else if (message.kind == fed::Kind::update) {
    constexpr std::uint32_t kNobody = 99;  // since 23.02: "the sender"
    wire::JobDesc desc = stored_request(message.text);
    desc.step_id = m.step_id;
    desc.fed_siblings_viable = message.viable;
    desc.user_id = desc.group_id = version >= wire::v23_02 ? kNobody : kNoVal32;
    nest(m, REQUEST_UPDATE_JOB, desc, version);
  } else if (message.kind == fed::Kind::cancel) {
    nest(m, REQUEST_CANCEL_JOB_STEP,
         wire::JobStepKill{
             .step_id = m.step_id, .signal = message.signal, .flags = static_cast<std::uint16_t>(message.flags)},
         version);
  } else if (message.kind == fed::Kind::requeue) {
    nest(m, REQUEST_JOB_REQUEUE, wire::JobRequeue{.step_id = m.step_id, .flags = message.flags}, version);
  } else if (message.kind == fed::Kind::sync) {
    nest(m, RESPONSE_JOB_INFO, job_list(message), version);
    put_spare_number(m, message.received);
  }
  return SiblingFrame{REQUEST_SIB_MSG, codec::pack(m, version)};
}

Result<FromSibling> decode_from_sibling(const SiblingFrame& frame, std::uint16_t version) {
  using enum wire::MsgType;
  if (frame.type == REQUEST_SEND_DEP || frame.type == REQUEST_UPDATE_ORIGIN_DEP)
    return decode_dependencies(frame, version);
  if (frame.type != REQUEST_SIB_MSG && frame.type != REQUEST_SIB_JOB_LOCK && frame.type != REQUEST_SIB_JOB_UNLOCK)
    return fail(Errc::unexpected_msg, "unexpected message type {}", static_cast<std::uint16_t>(frame.type));
  FLURM_TRY(const auto m, codec::unpack<wire::SiblingMessage>(frame.body, version));
  FromSibling out{{.kind = frame.type == REQUEST_SIB_JOB_LOCK ? fed::Kind::lock : fed::Kind::unlock,
                   .job = m.step_id.job_id,
                   .number = m.fed_siblings,
                   .state = m.job_state,
                   .code = m.return_code,
                   .uid = m.req_uid,
                   .time = m.start_time}};
  if (frame.type != REQUEST_SIB_MSG) return out;
  const auto* row = std::ranges::find(kSiblingTypes, m.sib_msg_type, [](const auto& each) { return each.second; });
  if (row == std::end(kSiblingTypes)) return fail(Errc::unexpected_msg, "unknown sibling message {}", m.sib_msg_type);
  out.message.kind = row->first;
  FLURM_TRY_VOID(take_nested(out, m, version));
  return out;
}

wire::BatchedMessage batched(const SiblingFrame& frame) {
  return {codec::pack(static_cast<std::uint16_t>(frame.type), 0) + frame.body};
}

SiblingFrame unbatched(const wire::BatchedMessage& message) {
  const auto type = codec::unpack<std::uint16_t>(std::string_view(message.bytes).substr(0, 2), 0);
  return type ? SiblingFrame{static_cast<wire::MsgType>(*type), message.bytes.substr(2)} : SiblingFrame{};
}

}  // namespace flurm::ctld
