// conf/resources_conf.cpp — see resources_conf.hpp.
#include "conf/resources_conf.hpp"

#include <algorithm>
#include <set>

#include "base/hostlist.hpp"
#include "conf/values.hpp"
#include "conf/yaml.hpp"

namespace flurm::conf {
namespace {

using Hierarchy = model::ResourceHierarchy;
using KnownNodes = std::set<std::string_view>;

constexpr std::size_t kHierarchiesMax = 256, kLayersMax = 65536, kLayerNodesMax = 4'000'000;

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

Result<std::uint32_t> count_of_layer(const Yaml& layer) {
  FLURM_TRY(const Yaml* written, required_member(layer, "count"));
  FLURM_TRY(const auto consumers, named_counts(layer.find("base")));
  if (written->text == "-1") return kInfinite32;
  const auto number = parse_number(written->text, 0, kNoVal32 - 1);
  if (!number) return fail(Errc::einval, "line {}: 'count' must be -1, or 0 to {}", written->line, kNoVal32 - 1);
  std::uint64_t count = *number;
  for (const Hierarchy::Variable& consumer : consumers) {
    if (consumer.value > count) return fail(Errc::einval, "line {}: 'base' exceeds 'count'", written->line);
    count -= consumer.value;
  }
  return static_cast<std::uint32_t>(count);
}

/// `room`: how many more nodes all layers may name.
Result<std::string> nodes_of_layer(const Yaml& layer, const KnownNodes& known, std::size_t& room) {
  FLURM_TRY(const Yaml* written, required_member(layer, "nodes"));
  std::string list = written->text;
  for (const Yaml& item : written->items) list += (list.empty() ? "" : ",") + item.text;
  FLURM_TRY(const HostSet nodes, HostSet::parse(list));
  if (nodes.names().empty()) return fail(Errc::einval, "line {}: a layer needs nodes", written->line);
  if (nodes.names().size() > room) return fail(Errc::einval, "the layers name more than {} nodes", kLayerNodesMax);
  room -= nodes.names().size();
  for (const std::string& name : nodes.names())
    if (!known.contains(name)) return fail(Errc::einval, "line {}: slurm.conf has no node {}", written->line, name);
  return compress_hosts_sorted(nodes.names());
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
  std::set<std::string> seen;
  for (const Yaml& item : layers->items) {
    Hierarchy::Layer& layer = hierarchy.layers.emplace_back();
    FLURM_TRY(layer.nodes, nodes_of_layer(item, known, room));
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
