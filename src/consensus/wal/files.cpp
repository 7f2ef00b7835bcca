// wal/files.cpp — what is done with whole files, on any folder.
#include "wal/files.hpp"

#include "wal/format.hpp"

namespace flurm::wal {

Result<std::string> read_file(Folder& folder, const std::string& name) {
  FLURM_TRY(const auto file, folder.open(name, Access::read));
  FLURM_TRY(const std::uint64_t size, file->size());
  std::string bytes(size, '\0');
  FLURM_TRY(const std::size_t have, file->read(0, bytes.data(), bytes.size()));
  bytes.resize(have);
  return bytes;
}

Result<void> replace_file(Folder& folder, const std::string& name, std::string_view bytes) {
  FLURM_TRY(const auto file, folder.open(kTemporary + name, Access::create));
  FLURM_TRY_VOID(file->write_synced(0, bytes));
  FLURM_TRY_VOID(folder.rename(kTemporary + name, name));
  return folder.sync();
}

Result<void> remove_files(Folder& folder, const std::function<bool(const std::string& name)>& meant) {
  FLURM_TRY(const std::vector<std::string> names, folder.list());
  for (const std::string& name : names)
    if (meant(name)) FLURM_TRY_VOID(folder.remove(name));
  return folder.sync();
}

}  // namespace flurm::wal
