// fuzz/fuzz_slurmstate.cpp — any bytes as each of slurmctld's files: what is read can be written, and read again.
#include <cstdlib>

#include "state_files/files.hpp"
#include "state_files/plain_files.hpp"

namespace slurm = flurm::slurmstate;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  slurm::for_each_file([&]<class File>(const File&) {
    if (const auto file = slurm::read<File>(bytes); file && !slurm::read<File>(slurm::write(*file))) std::abort();
  });
  if (const auto read = slurm::read_environment("", bytes); read && slurm::write_environment(*read) != bytes)
    std::abort();
  if (const auto read = slurm::read_unsent(bytes); read && !slurm::read_unsent(slurm::write_unsent(*read)))
    std::abort();
  return 0;
}
