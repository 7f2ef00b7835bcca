// jobsubmit/buffer_call.cpp — see the header.
#include "jobsubmit/buffer_call.hpp"

namespace flurm::jobsubmit {

void fields(codec::Archive& ar, BufferCall& m) {
  ar("function", m.function);
  ar("job_id", m.job_id);
  ar("uid", m.uid);
  ar("gid", m.gid);
  ar("pool", m.pool);
  ar("size", m.size);
  ar("hurry", m.hurry);
  ar("words", m.words);
  ar("record", codec::bytes(m.record));
}

void fields(codec::Archive& ar, BufferAnswer& m) {
  ar("failed", m.failed);
  ar("text", codec::bytes(m.text));
  ar("log", m.log);
}

}  // namespace flurm::jobsubmit
