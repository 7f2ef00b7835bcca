// sched/select/shape_key.cpp — see shape_key.hpp.
#include "sched/select/shape_key.hpp"

#include <concepts>
#include <functional>
#include <limits>

#include "base/gres_selection.hpp"
#include "model/job_size.hpp"

namespace flurm::sched {
namespace {

/// The numbers side by side.
template <std::unsigned_integral... Numbers>
std::uint64_t in_one_word(Numbers... numbers) {
  static_assert((std::numeric_limits<Numbers>::digits + ...) <= 64);
  std::uint64_t word = 0;
  ((word = word << std::numeric_limits<Numbers>::digits | numbers), ...);
  return word;
}

template <class T>
void append_bytes(std::string& to, const T& value) {
  to.append(reinterpret_cast<const char*>(&value), sizeof value);
}

/// Those that are set, each with its place in the list and its length.
void append_texts(std::string& to, const std::same_as<SharedText> auto&... texts) {
  if ((texts.empty() && ...)) return;
  char place = 0;
  for (const SharedText* text : {&texts...}) {
    ++place;
    if (text->empty()) continue;
    to += place;
    append_bytes(to, text->size());
    to += text->str();
  }
}

}  // namespace

void ShapeKey::assign(const model::JobRequest& request, std::size_t partition) {
  namespace bit = model::job_bit;
  constexpr std::uint64_t kBits = bit::spread_segments | bit::consolidate_segments | bit::spread_job |
                                  bit::use_min_nodes | bit::ntasks_set | bit::memory_set | bit::gres_enforce_bind |
                                  kGresOneTaskPerSharing;
  const model::JobRequest& r = request;
  numbers = {in_one_word(static_cast<std::uint32_t>(partition), r.num_tasks),
             in_one_word(r.min_cpus, r.max_cpus),
             in_one_word(r.min_nodes, r.max_nodes),
             in_one_word(r.cpus_per_task, r.ntasks_per_node, r.ntasks_per_socket, r.ntasks_per_core),
             in_one_word(r.sockets_per_node, r.cores_per_socket, r.threads_per_core, r.pn_min_cpus),
             in_one_word(r.core_spec, r.plane_size, r.pn_min_tmp_disk),
             in_one_word(r.task_dist, r.req_switch),
             in_one_word(r.ntasks_per_tres, r.segment_size, r.shared, r.client_version),
             in_one_word(r.contiguous, r.reboot, r.overcommit, r.any_of_nodes, model::memory_follows_partition(r),
                         r.batch && r.ntasks_per_tres != 0),
             r.pn_min_memory,
             r.bitflags & kBits};
  static const SharedText kNone;
  texts.clear();
  append_texts(texts, r.node_counts, r.req_nodes, r.exc_nodes, r.features, r.prefer, r.licenses, r.tres_per_job,
               r.tres_per_node, r.tres_per_socket, r.tres_per_task, r.cpus_per_tres, r.mem_per_tres, r.mcs_label,
               r.extra_selects_nodes ? r.extra : kNone);
}

std::size_t ShapeKey::hash() const {
  constexpr std::uint64_t kOdd = 0x9e3779b97f4a7c15;
  std::uint64_t sum = texts.empty() ? 0 : std::hash<std::string>{}(texts);
  std::uint64_t factor = kOdd;
#pragma GCC unroll 16
  for (const std::uint64_t word : numbers) {  // no product waits for another
    const auto wide = __extension__ static_cast<unsigned __int128>(word) * factor;
    sum += static_cast<std::uint64_t>(wide >> 64) ^ static_cast<std::uint64_t>(wide);
    factor *= kOdd;
  }
  return sum ^ sum >> 32;
}

std::string shape_key(const model::JobRequest& request, std::size_t partition) {
  ShapeKey key;
  key.assign(request, partition);
  std::string bytes;
  append_bytes(bytes, key.numbers);
  return bytes + key.texts;
}

}  // namespace flurm::sched
