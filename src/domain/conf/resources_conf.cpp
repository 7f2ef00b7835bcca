// conf/resources_conf.cpp — see resources_conf.hpp.
#include "conf/resources_conf.hpp"

#include <algorithm>
#include <map>
#include <set>

#include "base/hostlist.hpp"
#include "conf/values.hpp"
#include "conf/yaml.hpp"

namespace flurm::conf {
namespace {

using Hierarchy = model::ResourceHierarchy;
using KnownNodes = std::set<std::string_view>;

constexpr std::size_t kHierarchiesMax = 256, kLayersMax = 65536, kLayerNodesMax = 4'000'000, kDepthMax = 64;

Result<const Yaml*> required_member(const Yaml& mapping, std::string_view name) {
  if (const Yaml* found = mapping.find(name)) return found;
  return fail(Errc::einval, "'{}' is missing", name);
}

/// A list of names and values: `variables` or `base`.
Result<std::vector<Hierarchy::Variable>> named_counts(const Yaml* list) {
  std::vector<Hierarchy::Variable> counts;
  if (!list) return counts;
  if (list->kind != Yaml::Kind::list) return fail(Errc::einval, "line {}: expected a list", list->line);
  for (const Yaml& item : list->items) {
    FLURM_TRY(const Yaml* name, required_member(item, "name"));
    FLURM_TRY(const Yaml* value, required_member(item, "value"));
    FLURM_TRY(const std::uint64_t number, parse_number(value->text, 0, kNoVal32 - 1));
    counts.push_back({name->text, static_cast<std::uint32_t>(number)});
  }
  return counts;
}

/// A layer as the file has it.
struct WrittenLayer {
  const Yaml* yaml = nullptr;
  HostSet nodes;
  std::uint64_t base = 0;
};

Result<std::uint64_t> base_of_layer(const Yaml& layer) {
  FLURM_TRY(const auto consumers, named_counts(layer.find("base")));
  std::uint64_t sum = 0;
  for (const Hierarchy::Variable& consumer : consumers) sum += consumer.value;
  return sum;
}

/// With MODE_3, what a layer's fixed consumers take comes through each layer that has all of its nodes.
Result<void> add_inner_bases(std::vector<WrittenLayer>& layers) {
  if (std::ranges::all_of(layers, [](const WrittenLayer& layer) { return layer.base == 0; })) return {};
  std::map<std::string_view, std::vector<std::size_t>> layers_of_node;
  for (std::size_t i = 0; i < layers.size(); ++i)
    for (const std::string& name : layers[i].nodes.names()) {
      std::vector<std::size_t>& above = layers_of_node[name];
      if (above.size() == kDepthMax) return fail(Errc::einval, "with 'base', {} can be in {} layers", name, kDepthMax);
      above.push_back(i);
    }
  std::vector<std::uint64_t> sums(layers.size());
  for (const WrittenLayer& inner : layers) {
    if (inner.base == 0) continue;
    std::map<std::size_t, std::size_t> shared_nodes;
    for (const std::string& name : inner.nodes.names())
      for (const std::size_t outer : layers_of_node[name])
        if (++shared_nodes[outer] == inner.nodes.names().size()) sums[outer] += inner.base;
  }
  for (std::size_t i = 0; i < layers.size(); ++i) layers[i].base = sums[i];
  return {};
}

Result<std::uint32_t> count_of_layer(const WrittenLayer& layer) {
  FLURM_TRY(const Yaml* written, required_member(*layer.yaml, "count"));
  if (written->text == "-1") return kInfinite32;
  const auto number = parse_number(written->text, 0, kNoVal32 - 1);
  if (!number) return fail(Errc::einval, "line {}: 'count' must be -1, or 0 to {}", written->line, kNoVal32 - 1);
  if (layer.base > *number)
    return fail(Errc::einval, "line {}: 'base' exceeds 'count': the fixed consumers in this layer take {}",
                written->line, layer.base);
  return static_cast<std::uint32_t>(*number - layer.base);
}

/// `room`: how many more nodes all layers may name.
Result<HostSet> nodes_of_layer(const Yaml& layer, const KnownNodes& known, std::size_t& room) {
  FLURM_TRY(const Yaml* written, required_member(layer, "nodes"));
  std::string list = written->text;
  for (const Yaml& item : written->items) list += (list.empty() ? "" : ",") + item.text;
  FLURM_TRY(HostSet nodes, HostSet::parse(list));
  if (nodes.names().empty()) return fail(Errc::einval, "line {}: a layer needs nodes", written->line);
  if (nodes.names().size() > room) return fail(Errc::einval, "the layers name more than {} nodes", kLayerNodesMax);
  room -= nodes.names().size();
  for (const std::string& name : nodes.names())
    if (!known.contains(name)) return fail(Errc::einval, "line {}: slurm.conf has no node {}", written->line, name);
  return nodes;
}

Result<Hierarchy> read_hierarchy(const Yaml& entry, const KnownNodes& known, std::size_t& room) {
  FLURM_TRY(const Yaml* name, required_member(entry, "resource"));
  FLURM_TRY(const Yaml* mode, required_member(entry, "mode"));
  FLURM_TRY(const Yaml* layers, required_member(entry, "layers"));
  if (name->text.empty() || name->text.find_first_of(",;|:=()@ ") != std::string::npos)
    return fail(Errc::einval, "a name must not be empty, or contain a space or any of ,;|:=()@");
  Hierarchy hierarchy{.name = name->text, .layers = {}, .variables = {}};
  constexpr std::string_view kModes[] = {"MODE_1", "MODE_2", "MODE_3"};
  const auto* const found = std::ranges::find_if(kModes, [&](auto word) { return same_word(word, mode->text); });
  if (found == std::end(kModes)) return fail(Errc::einval, "unknown mode; allowed: MODE_1, MODE_2, MODE_3");
  hierarchy.mode = static_cast<Hierarchy::Mode>(found - kModes + 1);
  FLURM_TRY(hierarchy.variables, named_counts(entry.find("variables")));
  if (layers->items.empty() || layers->items.size() > kLayersMax)
    return fail(Errc::einval, "'layers' must be a list of 1 to {} layers", kLayersMax);
  std::vector<WrittenLayer> written;
  for (const Yaml& item : layers->items) {
    WrittenLayer& layer = written.emplace_back(&item);
    FLURM_TRY(layer.nodes, nodes_of_layer(item, known, room));
    FLURM_TRY(layer.base, base_of_layer(item));
  }
  if (hierarchy.mode == Hierarchy::Mode::per_node) FLURM_TRY_VOID(add_inner_bases(written));
  std::set<std::string> seen;
  for (const WrittenLayer& item : written) {
    Hierarchy::Layer& layer = hierarchy.layers.emplace_back(compress_hosts_sorted(item.nodes.names()));
    FLURM_TRY(layer.count, count_of_layer(item));
    if (!seen.insert(layer.nodes).second) return fail(Errc::einval, "two layers have the nodes {}", layer.nodes);
  }
  std::ranges::stable_sort(hierarchy.layers, {}, &Hierarchy::Layer::count);
  return hierarchy;
}

}  // namespace

std::vector<Hierarchy> parse_resources_conf(std::string_view text, const Config& config, const Report& report) {
  const auto whole = parse_yaml(text);
  if (!whole || (whole->kind != Yaml::Kind::list && whole->kind != Yaml::Kind::null) ||
      whole->items.size() > kHierarchiesMax) {
    report.critical(
        "", whole ? fmt::format("expected a list of at most {} resources", kHierarchiesMax) : whole.error().text);
    return {};
  }
  KnownNodes known;
  for (const NodeDef& node : config.nodes) known.insert(node.name);
  const model::Licenses licenses = model::licenses_of(config.licenses);
  std::vector<Hierarchy> all;
  std::size_t room = kLayerNodesMax;
  for (const Yaml& entry : whole->items) {
    Result<Hierarchy> hierarchy = read_hierarchy(entry, known, room);
    if (hierarchy && (licenses.contains(hierarchy->name) || model::find_hierarchy(all, hierarchy->name)))
      hierarchy = fail(Errc::einval, "a license or another resource has this name");
    const Yaml* name = entry.find("resource");
    if (hierarchy)
      all.push_back(std::move(*hierarchy));
    else
      report.at(report.file, name ? name->line : 0).critical(name ? name->text : "resource", hierarchy.error().text);
  }
  return all;
}

}  // namespace flurm::conf
