// noded/context/spool_files.hpp — the daemon's own files in SlurmdSpoolDir or in a job's directory there. Users may be
// able to write the spool, so what one of them has put in the place of such a file is never read or written.
#pragma once
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "exec/fd.hpp"

namespace flurm::noded {

/// Errors: io, eperm (it is not ours), corrupt (larger than `size_max` bytes).
Result<std::string> read_spool_file(const std::string& path, std::size_t size_max);
/// Errors: io.
Result<void> replace_spool_file(const std::string& path, std::string_view bytes);
/// Replaces the file, and opens it for appending. Errors: io, eperm.
Result<exec::Fd> restart_spool_file(const std::string& path, std::string_view bytes);
/// Opens the file for writing; a missing one is created. Errors: io, eperm.
Result<exec::Fd> claim_spool_file(const std::string& path);
/// The paths of the spool's entries that start with `prefix`.
std::vector<std::string> find_spool_files(const std::string& spool, std::string_view prefix);
/// For files that mean nothing after a reboot. One line, without its end.
const std::string& boot_id();
/// An O_PATH descriptor of a socket that is no link to another one. Errors: io, eperm.
Result<exec::Fd> locate_spool_socket(const std::string& path);

}  // namespace flurm::noded
