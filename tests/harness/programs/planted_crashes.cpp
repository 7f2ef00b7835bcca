// planted_crashes.cpp — bugs in the state machine and the scheduler, which a job's name or license sets off.
#include <sys/mman.h>

#include "base/crash_context.hpp"
#include "state/edit.hpp"

using namespace flurm;

state::Reply real_apply(state::ClusterState&, const state::Entry&) asm("__real_" APPLY);
state::Reply crashing_apply(state::ClusterState&, const state::Entry&) asm("__wrap_" APPLY);
std::vector<std::string_view> real_alternatives(std::string_view) asm("__real_" LICENSES);
std::vector<std::string_view> crashing_alternatives(std::string_view) asm("__wrap_" LICENSES);

state::Reply crashing_apply(state::ClusterState& state, const state::Entry& entry) {
  state::Reply reply = real_apply(state, entry);
  state.jobs.for_each([&](std::uint64_t, const auto& job) {
    if (job->request->name == (job->state.running() ? "crash-on-start" : "crash-on-submit"))
      state::edit_job(state, job->id, [](const model::Job& planted) { FLURM_CHECK(planted.id.v == 0, "planted"); });
    return true;
  });
  return reply;
}

std::vector<std::string_view> crashing_alternatives(std::string_view licenses) {
  if (licenses.starts_with("crash") && crash::context.activity == crash::kScheduler)
    *static_cast<volatile char*>(mmap(nullptr, 1, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)) = 1;
  return real_alternatives(licenses);
}
