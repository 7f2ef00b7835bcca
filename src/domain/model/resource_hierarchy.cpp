// model/resource_hierarchy.cpp — see resource_hierarchy.hpp. Source: slurm 26.05 src/slurmctld/licenses.c.
#include "model/resource_hierarchy.hpp"

#include <algorithm>

#include "codec/archive.hpp"

namespace flurm::model {

void fields(codec::Archive& ar, ResourceHierarchy::Layer& layer) {
  ar("nodes", layer.nodes);
  ar("count", layer.count);
}

void fields(codec::Archive& ar, ResourceHierarchy::Variable& variable) {
  ar("name", variable.name);
  ar("value", variable.value);
}

void fields(codec::Archive& ar, ResourceHierarchy& hierarchy) {
  ar("name", hierarchy.name);
  ar("mode", hierarchy.mode);
  ar("layers", hierarchy.layers);
  ar("variables", hierarchy.variables);
}

const ResourceHierarchy* find_hierarchy(ResourceHierarchies all, std::string_view name) {
  const auto found = std::ranges::find(all, name, &ResourceHierarchy::name);
  return found == all.end() ? nullptr : &*found;
}

std::string layer_licenses(ResourceHierarchies all) {
  Licenses layers;
  for (const ResourceHierarchy& hierarchy : all)
    for (const ResourceHierarchy::Layer& layer : hierarchy.layers) layers[hierarchy.license_of(layer)] = layer.count;
  return license_text(layers);
}

std::string with_variables_replaced(std::string_view request, ResourceHierarchies all) {
  std::string out;
  while (!request.empty()) {
    const std::string_view item = first_license(request);
    const std::size_t mark = item.find_first_of(":=");
    std::string replaced(item);
    if (const auto* hierarchy = mark == std::string_view::npos ? nullptr : find_hierarchy(all, item.substr(0, mark)))
      for (const auto& [name, value] : hierarchy->variables)
        if (name == item.substr(mark + 1)) replaced = fmt::format("{}:{}", hierarchy->name, value);
    out.append(replaced).append(request.substr(item.size(), 1));
    request.remove_prefix(std::min(item.size() + 1, request.size()));
  }
  return out;
}

Result<std::string> ordinary_licenses(std::string_view request, ResourceHierarchies all) {
  if (all.empty()) return std::string(request);
  FLURM_TRY(const Licenses wanted, parse_licenses(request));
  Licenses ordinary;
  for (const auto& [name, count] : wanted) {
    const ResourceHierarchy* hierarchy = find_hierarchy(all, std::string_view(name).substr(0, name.find('(')));
    if (!hierarchy) {
      ordinary[name] = count;
    } else if (name != hierarchy->name) {
      return fail(Errc::invalid_licenses, "only a reservation can name a layer of {}", hierarchy->name);
    } else if (request.contains('|')) {
      return fail(Errc::invalid_licenses, "the hierarchical resource {} cannot be an alternative", name);
    } else if (hierarchy->layers.empty() || count > hierarchy->layers.back().count) {
      return fail(Errc::invalid_licenses, "cannot allocate {} of {}: no layer has so many", count, name);
    }
  }
  return ordinary.size() == wanted.size() ? std::string(request) : license_text(ordinary);
}

bool take_from_layers(const ResourceHierarchy& hierarchy, std::uint64_t count,
                      const std::function<std::size_t(std::size_t)>& nodes_in,
                      const std::function<bool(const std::string&, std::uint64_t)>& has, Licenses& taken) {
  using Mode = ResourceHierarchy::Mode;
  bool is_enough = true;
  std::string only;
  for (std::size_t i = 0; i < hierarchy.layers.size(); ++i) {
    const std::size_t nodes = nodes_in(i);
    if (nodes == 0) continue;
    const std::string name = hierarchy.license_of(hierarchy.layers[i]);
    const std::uint64_t needed = hierarchy.mode == Mode::per_node ? count * nodes : count;
    if (hierarchy.mode != Mode::one_layer) {
      is_enough = is_enough && has(name, needed);
      taken[name] += needed;
    } else if (has(name, needed)) {
      taken[name] += needed;
      return true;
    } else if (only.empty()) {
      only = name;
    }
  }
  if (!only.empty()) taken[only] += count;
  return is_enough && hierarchy.mode != Mode::one_layer;
}

}  // namespace flurm::model
