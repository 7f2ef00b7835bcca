// recovery/gpus_of_run.cpp — see gpus_of_run.hpp.
#include "recovery/gpus_of_run.hpp"

#include <algorithm>
#include <map>
#include <ranges>
#include <vector>

#include "base/bitmap.hpp"
#include "base/hostlist.hpp"
#include "fmt/format.h"

namespace flurm::recovery {

std::string gpus_of_run(const model::Allocation& allocation, const PersistentMap<model::Node>& nodes) {
  std::map<model::GpuNumbers, std::vector<std::string>> names;
  std::vector<model::GpuNumbers> order;  // of their first nodes
  for (const model::NodeShare& share : allocation.shares) {
    const model::GpuNumbers gpus = model::gpu_numbers(share.gres);
    const model::Node* node = gpus.empty() ? nullptr : nodes.find(share.node);
    if (!node) continue;
    if (!names.contains(gpus)) order.push_back(gpus);
    names[gpus].push_back(node->config.name);
  }
  std::string text;
  for (const model::GpuNumbers& gpus : order)
    text += fmt::format("{}{}:{}", text.empty() ? "" : ";", compress_hosts_sorted(names[gpus]), model::gpu_list(gpus));
  return text;
}

model::GpuNumbers gpus_on_node(std::string_view gpus_of_run, std::string_view node) {
  for (const auto part : std::views::split(gpus_of_run, ';')) {
    const std::string_view group(part.begin(), part.end());
    const std::size_t colon = group.rfind(':');
    if (std::ranges::count(expand_hosts(group.substr(0, colon)).value_or(std::vector<std::string>()), node) != 0)
      return parse_gpu_list(group.substr(colon + 1)).value_or(model::GpuNumbers());
  }
  return {};
}

std::string nodes_with_gpus(const std::string& nodes, std::string_view gpus_of_run) {
  if (gpus_of_run.empty()) return nodes;
  if (gpus_of_run.contains(';') || !gpus_of_run.starts_with(nodes + ":"))
    return fmt::format("{} (GPUs {})", nodes, gpus_of_run);
  const auto gpus = parse_gpu_list(gpus_of_run.substr(nodes.size() + 1));
  return gpus ? fmt::format("{} ({})", nodes, model::gpus_text(*gpus)) : nodes;
}

Result<model::GpuNumbers> parse_gpu_list(std::string_view text) {
  constexpr std::size_t kNumbersMax = 65536;
  const Result<Bitmap> listed = Bitmap::from_list(text, kNumbersMax);
  if (!listed || listed->none()) return fail(Errc::einval, "invalid GPU numbers; use a list such as 2 or 0-1,3");
  model::GpuNumbers gpus;
  listed->for_each([&](std::size_t gpu) { gpus.push_back(static_cast<std::uint32_t>(gpu)); });
  return gpus;
}

}  // namespace flurm::recovery
