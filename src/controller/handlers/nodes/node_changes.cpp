// handlers/nodes/node_changes.cpp — see the header.
#include "handlers/nodes/node_changes.hpp"

#include <algorithm>

#include "base/hostlist.hpp"

namespace flurm::ctld {

Result<void> for_each_node_change(std::string_view text,
                                  const std::function<Result<void>(const std::string& node, bool adds)>& change) {
  while (!text.empty()) {
    if (!changes_nodes(text)) return fail(Errc::invalid_node_name, "'{}' must start with + or -", text);
    std::size_t end = 1;
    for (int open = 0; end < text.size() && (open != 0 || text[end] != ','); ++end)
      open += text[end] == '[' ? 1 : text[end] == ']' ? -1 : 0;
    const auto hosts = expand_hosts(text.substr(1, end - 1));
    if (!hosts) return fail(Errc::invalid_node_name, "{}", hosts.error().text);
    for (const std::string& host : *hosts) FLURM_TRY_VOID(change(host, text.front() == '+'));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return {};
}

}  // namespace flurm::ctld
