// acct/qos_list.cpp — see qos_list.hpp.
#include "acct/qos_list.hpp"

#include <algorithm>

#include "base/words.hpp"

namespace flurm::acct {

model::Job in_qos(const model::Job& job, const Qos& qos) {
  model::Job out = job;
  if (qos.id == job.qos) return out;
  auto request = std::make_shared<model::JobRequest>(*job.request);
  request->qos = qos.name;
  out.request = std::move(request);
  out.qos = qos.id;
  if (job.time_limit_implied && qos.max_wall_pj < job.time_limit) out.time_limit = qos.max_wall_pj;
  return out;
}

std::vector<model::Job> in_each_qos(const Books& books, const model::Job& job) {
  std::vector<model::Job> jobs;
  for (const std::string_view name : split_names(job.request->qos_list))
    if (const Qos* qos = books.find_qos(std::string(name)); qos && !qos->deleted) jobs.push_back(in_qos(job, *qos));
  return jobs;
}

}  // namespace flurm::acct
