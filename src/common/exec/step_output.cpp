// exec/step_output.cpp — see step_output.hpp.
#include "exec/step_output.hpp"

#include "codec/archive.hpp"

namespace flurm::exec {

void fields(codec::Archive& ar, StepOutput& m) {
  ar("forwarded_at_ms", m.forwarded_at_ms);
  ar("files", m.files);
}

}  // namespace flurm::exec
