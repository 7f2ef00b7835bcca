// programs/flurmhdf5.cpp — appends the samples on standard input (exec/step_profile.hpp) to a profile, for flurmnd.
#include <unistd.h>

#include <iostream>
#include <sstream>

#include "codec/unpack.hpp"
#include "hdf5_profile/writer.hpp"

int main() {
  using flurm::exec::ProfileBatch;
  std::ostringstream bytes;
  if (!isatty(STDIN_FILENO)) bytes << std::cin.rdbuf();
  const auto batch = flurm::codec::unpack<ProfileBatch>(bytes.view(), ProfileBatch::kVersion);
  if (!batch) {
    std::cerr << "flurmhdf5 is an internal helper that is started by flurmnd\n";
    return 1;
  }
  const auto written = flurm::hdf5_profile::append(*batch);
  if (!written) std::cerr << written.error().text;
  return written ? 0 : 1;
}
