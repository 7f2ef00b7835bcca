// state/audit/name_list.hpp — the names of an audit item, in hostlist notation: "n[01-20],login", "[7-9],12_[0-8:2]".
// A list is never expanded, because a query reads all of them and each can stand for a million names.
#pragma once
#include <string>
#include <string_view>

namespace flurm::state::audit {

bool list_has(std::string_view list, std::string_view name);
/// Whether it has this job, or one of its array tasks or steps.
bool list_has_job(std::string_view list, std::string_view job);
/// Drops names from the end until it has about `bytes_max`. Returns whether it dropped any.
bool cut_list(std::string& list, std::size_t bytes_max);

}  // namespace flurm::state::audit
