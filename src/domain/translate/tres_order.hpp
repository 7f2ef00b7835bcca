// translate/tres_order.hpp — AccountingStorageTRES as `scontrol show config` lists it.
#pragma once
#include <algorithm>
#include <string>
#include <string_view>

#include "acct/books.hpp"
#include "base/words.hpp"

namespace flurm::ctld {

/// Those that the accounting daemon does not know yet come last.
inline std::string in_order_of_ids(const acct::Books& books, std::string_view list) {
  auto names = split_names(list);
  std::ranges::stable_sort(names, {}, [&](std::string_view name) {
    const std::size_t slash = std::min(name.find('/'), name.size());
    const acct::Tres* tres =
        books.find_tres(std::string(name.substr(0, slash)), std::string(name.substr(std::min(slash + 1, name.size()))));
    return tres ? tres->id : kInfinite32;
  });
  std::string ordered;
  for (const std::string_view name : names) ordered.append(ordered.empty() ? "" : ",").append(name);
  return ordered;
}

}  // namespace flurm::ctld
