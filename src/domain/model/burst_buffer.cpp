// model/burst_buffer.cpp — the names of steps, and the stored form.
#include "model/burst_buffer.hpp"

#include "codec/archive.hpp"

namespace flurm::model {

const BufferStepInfo& info_of(BufferStep step) {
  static constexpr BufferStepInfo kSteps[] = {
      {"", "pending", 0x00},
      {"setup", "staging-in", 0x11},
      {"data_in", "staging-in", 0x11},
      {"test_data_in", "staging-in", 0x11},
      {"real_size", "staging-in", 0x11},
      {"", "staged-in", 0x12},
      {"paths", "pre-run", 0x18},
      {"pre_run", "pre-run", 0x18},
      {"", "running", 0x21},
      {"post_run", "post-run", 0x29},
      {"data_out", "staging-out", 0x31},
      {"test_data_out", "staging-out", 0x31},
      {"job_teardown", "teardown", 0x41},
      {"", "complete", 0x45},
  };
  static_assert(std::size(kSteps) == static_cast<std::size_t>(BufferStep::complete) + 1);
  return kSteps[static_cast<std::size_t>(step)];
}

void fields(codec::Archive& ar, BurstBuffer& b) {
  ar("pool", b.pool);
  ar("size", b.size);
  ar("step", b.step);
  if (ar.fills() && b.step > BufferStep::complete) ar.reject("invalid burst buffer stage");
  ar("turn", b.turn);
  ar("failed", b.failed);
  ar("hurry", b.hurry);
  ar("created", b.created);
  ar("environment", b.environment);
}

void fields(codec::Archive& ar, BufferPool& p) {
  ar("name", p.name);
  ar("granularity", p.granularity);
  ar("total", p.total);
  ar("unfree", p.unfree);
}

}  // namespace flurm::model
