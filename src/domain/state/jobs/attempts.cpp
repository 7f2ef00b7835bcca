// state/jobs/attempts.cpp — see attempts.hpp.
#include "state/jobs/attempts.hpp"

#include <algorithm>
#include <unordered_map>

#include "base/hostlist.hpp"
#include "codec/archive.hpp"

namespace flurm::state {
namespace {

using model::Attempt;

std::uint64_t attempt_key(const Attempt& attempt) { return std::uint64_t{attempt.job.v} << 32 | attempt.restart_count; }

std::uint64_t attempt_weight(const Attempt& a) {
  constexpr std::size_t kBytesEach = 256;
  const std::size_t bytes =
      a.nodes.size() + a.account.size() + a.mcs_label.size() + a.evidence.size() + a.decision.size() + a.gpus.size();
  return 1 + bytes / kBytesEach;
}

}  // namespace

Attempts::Queue& Attempts::queue_of(const Attempt& attempt) {
  using enum model::Outcome;
  const bool is_usual = attempt.outcome == success || attempt.outcome == error || attempt.outcome == cancelled;
  return is_usual && attempt.restart_count == 0 && attempt.decision.empty() ? ordinary_ : others_;
}

void Attempts::count_for_user(const std::shared_ptr<const Attempt>& attempt, bool is_added) {
  const Queue* before = others_by_user_.find(attempt->user_id);
  Queue own = before ? *before : Queue();
  own.weight = is_added ? own.weight + attempt_weight(*attempt) : own.weight - attempt_weight(*attempt);
  is_added ? own.by_number.set(attempt->number, attempt) : own.by_number.erase(attempt->number);
  if (own.weight == 0) return others_by_user_.erase(attempt->user_id);
  others_by_user_.set(attempt->user_id, std::make_shared<const Queue>(std::move(own)));
}

void Attempts::insert(std::shared_ptr<const Attempt> attempt) {
  Queue& queue = queue_of(*attempt);
  queue.weight += attempt_weight(*attempt);
  queue.by_number.set(attempt->number, attempt);
  if (&queue == &others_) count_for_user(attempt, true);
  const std::uint64_t key = attempt_key(*attempt);
  by_run_.set(key, std::move(attempt));
}

void Attempts::remove(const Attempt& attempt) {
  Queue& queue = queue_of(attempt);
  queue.weight -= attempt_weight(attempt);
  const std::uint64_t number = attempt.number;
  if (&queue == &others_) count_for_user(queue.by_number.get(number), false);
  by_run_.erase(attempt_key(attempt));
  queue.by_number.erase(number);
}

void Attempts::trim(Queue& queue, std::uint64_t weight_max, bool by_user) {
  while (queue.weight > weight_max) {
    const Queue* largest = nullptr;
    if (by_user)
      others_by_user_.for_each([&](std::uint64_t, const auto& own) {
        if (own->by_number.size() > 1 && (!largest || own->weight > largest->weight)) largest = own.get();
        return true;
      });
    std::shared_ptr<const Attempt> oldest;
    (largest ? *largest : queue).by_number.for_each([&](std::uint64_t, const auto& attempt) {
      return !(oldest = attempt);
    });
    remove(*oldest);
  }
}

void Attempts::add(Attempt attempt, bool by_user) {
  std::vector<std::shared_ptr<const Attempt>> outdated;
  by_run_.for_each_from(attempt_key(attempt), [&](std::uint64_t, const auto& other) {
    if (other->job == attempt.job) outdated.push_back(other);
    return other->job == attempt.job;
  });
  for (const auto& each : outdated) remove(*each);
  attempt.number = next_number_++;
  insert(std::make_shared<const Attempt>(std::move(attempt)));
  trim(ordinary_, kOrdinaryMax, false);
  trim(others_, kOthersMax, by_user);
}

std::vector<const Attempt*> Attempts::of_job(JobId job) const {
  std::vector<const Attempt*> found;
  by_run_.for_each_from(std::uint64_t{job.v} << 32, [&](std::uint64_t, const auto& attempt) {
    if (attempt->job == job) found.push_back(attempt.get());
    return attempt->job == job;
  });
  return found;
}

std::vector<const model::Attempt*> Attempts::from_number(std::uint64_t first) const {
  std::vector<const model::Attempt*> found;
  for (const Queue* queue : {&ordinary_, &others_})
    queue->by_number.for_each_from(first, [&](std::uint64_t, const auto& attempt) {
      found.push_back(attempt.get());
      return true;
    });
  std::ranges::sort(found, {}, &model::Attempt::number);
  return found;
}

JobId Attempts::job_of_task(JobId array_job, std::uint32_t task) const {
  const Attempt* newest = nullptr;
  by_run_.for_each([&](std::uint64_t, const auto& each) {
    if (each->array_job == array_job && each->task == task && (!newest || each->number > newest->number))
      newest = each.get();
    return true;
  });
  return newest ? newest->job : JobId{0};
}

std::vector<const Attempt*> Attempts::on_node(std::string_view node) const {
  std::unordered_map<std::string_view, bool> lists;  // many jobs have the same nodes
  const auto names_node = [&](std::string_view list) {
    if (list.find_first_of("[,") == list.npos) return list == node;
    const auto [known, is_new] = lists.try_emplace(list);
    if (is_new) known->second = std::ranges::count(expand_hosts(list).value_or(std::vector<std::string>()), node) != 0;
    return known->second;
  };
  std::vector<const Attempt*> found;
  by_run_.for_each([&](std::uint64_t, const auto& attempt) {
    if (names_node(attempt->nodes)) found.push_back(attempt.get());
    return true;
  });
  std::ranges::sort(found, std::ranges::greater(), &Attempt::number);
  return found;
}

void Attempts::code(codec::Archive& ar) {
  auto count = static_cast<std::uint32_t>(by_run_.size());
  ar.begin_list(codec::ListForm::u32, count);
  if (ar.fills()) {
    for (std::uint32_t i = 0; i < count && ar.ok(); ++i) {
      auto attempt = std::make_shared<Attempt>();
      ar.item(*attempt);
      if (by_run_.find(attempt_key(*attempt)) || queue_of(*attempt).by_number.find(attempt->number))
        return ar.reject("an attempt is stored twice");
      next_number_ = std::max(next_number_, attempt->number + 1);  // the newest is never removed
      insert(std::move(attempt));
    }
  } else {
    by_run_.for_each([&](std::uint64_t, const auto& attempt) {
      ar.item(const_cast<Attempt&>(*attempt));  // an archive that does not fill only reads
      return true;
    });
  }
  ar.end_list();
}

}  // namespace flurm::state
