// model/job_sharing.cpp — see job_sharing.hpp.
#include "model/job_sharing.hpp"

#include <algorithm>
#include <utility>

#include "codec/archive.hpp"
#include "model/job_attributes.hpp"

namespace flurm::model {
namespace {

/// A variable that the earlier job has not in the same place.
struct OtherVariable {
  std::uint32_t place = 0;
  SharedText text;
  void code(codec::Archive& ar) {
    ar("place", place);
    ar("text", text);
  }
};

void environment_after(codec::Archive& ar, std::vector<SharedText>& own, const std::vector<SharedText>& earlier) {
  auto count = static_cast<std::uint32_t>(own.size());
  std::vector<OtherVariable> others;
  for (std::uint32_t place = 0; place < count; ++place)
    if (place >= earlier.size() || own[place] != earlier[place]) others.push_back({place, own[place]});
  ar("variables", count);
  ar("others", others);
  if (!ar.fills()) return;
  if (count > earlier.size() + others.size()) return ar.reject("environment variable count is out of range");
  own.resize(count);
  std::copy_n(earlier.begin(), std::min(own.size(), earlier.size()), own.begin());
  for (OtherVariable& each : others) {
    if (each.place >= count) return ar.reject("environment variable index is out of range");
    own[each.place] = std::move(each.text);
  }
}

/// Stores whether the two are equal; when it is read, equal ones become the same.
template <class T>
bool stored_as_same(codec::Archive& ar, const char* name, std::shared_ptr<const T>& own,
                    const std::shared_ptr<const T>& earlier) {
  bool same = !ar.fills() && (own == earlier || *own == *earlier);
  ar(name, same);
  if (same && ar.fills()) own = earlier;
  return same;
}

void request_after(codec::Archive& ar, Job& job, const Job& earlier) {
  if (stored_as_same(ar, "same_request", job.request, earlier.request)) return;
  if (!ar.fills()) return ar("request", const_cast<JobRequest&>(*job.request));  // such an archive only reads it
  JobRequest request;
  ar("request", request);
  job.request = shared_with(std::move(request), &earlier);
}

void payload_after(codec::Archive& ar, Job& job, const Job& earlier) {
  if (stored_as_same(ar, "same_payload", job.payload, earlier.payload)) return;
  JobPayload rest = ar.fills() ? JobPayload{} : *job.payload;
  std::vector<SharedText> environment = std::exchange(rest.environment.texts, {});
  bool same_script = rest.script == earlier.payload->script;
  ar("same_script", same_script);
  if (same_script) rest.script.clear();
  ar("payload", rest);
  environment_after(ar, environment, earlier.payload->environment.texts);
  if (!ar.fills()) return;
  if (same_script) rest.script = earlier.payload->script;
  rest.environment.texts = std::move(environment);
  job.payload = std::make_shared<const JobPayload>(std::move(rest));
}

/// What differs between jobs that wait alike: `visit(name, member of Job)`.
template <class Visit>
void for_each_own(Visit visit) {
  visit("sluid", &Job::sluid);
  visit("priority", &Job::priority);
  visit("submit_time", &Job::submit_time);
  visit("eligible_time", &Job::eligible_time);
  visit("accrue_time", &Job::accrue_time);
  visit("last_sched_eval", &Job::last_sched_eval);
  visit("dependencies", &Job::dependencies);
}

/// Whether two jobs have one of these at the same address may differ between members, whose snapshots must not.
bool has_shared_parts(const Job& job) { return job.allocation || job.extern_usage || job.cron || job.buffer; }

/// But for its number, request and payload, and for_each_own().
bool is_alike(const Job& job, const Job& earlier) {
  if (has_shared_parts(job)) return false;
  Job like = earlier;
  like.id = job.id;
  like.request = job.request;
  like.payload = job.payload;
  for_each_own([&](const char*, auto member) { like.*member = job.*member; });
  return like == job;
}

}  // namespace

bool stores_differences(const codec::Archive& ar) {
  return ar.version() >= kStoresDifferences && (ar.kind() == codec::Kind::pack || ar.kind() == codec::Kind::unpack);
}

std::shared_ptr<const JobRequest> shared_with(JobRequest request, const Job* earlier) {
  if (earlier && request == *earlier->request) return earlier->request;
  for_each_job_attribute([&](auto, auto member) {
    if constexpr (std::is_same_v<decltype(member(request)), SharedText&>)
      if (earlier) member(request).share_with(member(*earlier->request));
  });
  return std::make_shared<const JobRequest>(std::move(request));
}

std::shared_ptr<const JobPayload> shared_with(JobPayload payload, const Job* earlier) {
  if (earlier) {
    if (payload == *earlier->payload) return earlier->payload;
    payload.script.share_with(earlier->payload->script);
    const std::vector<SharedText>& theirs = earlier->payload->environment.texts;
    std::vector<SharedText>& own = payload.environment.texts;
    for (std::size_t place = 0; place < std::min(own.size(), theirs.size()); ++place)
      own[place].share_with(theirs[place]);
  }
  return std::make_shared<const JobPayload>(std::move(payload));
}

void fields_after(codec::Archive& ar, Job& job, const Job& earlier) {
  bool alike = !ar.fills() && ar.version() >= kStoresAlikeJobs && is_alike(job, earlier);
  ar("alike", alike, codec::since(kStoresAlikeJobs));
  if (alike && ar.fills()) job = earlier;
  ar("id", job.id);
  request_after(ar, job, earlier);
  payload_after(ar, job, earlier);
  if (alike)
    for_each_own([&](const char* name, auto member) { ar(name, job.*member); });
  else
    progress_fields(ar, job);
}

}  // namespace flurm::model
