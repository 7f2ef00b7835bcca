// model/resource_hierarchy.hpp — hierarchical resources (resources.yaml), which jobs request like licenses.
//
// Each layer is counted as a license of its own, named "flat(n[1-4])". Reservations name layers in the same way.
#pragma once
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "model/licenses.hpp"

namespace flurm::codec {
class Archive;
}

namespace flurm::model {

struct ResourceHierarchy {
  /// Which of the layers that have one of its nodes a job takes its count from. The values are Slurm's.
  enum class Mode : std::uint8_t {
    one_layer = 1,
    every_layer,
    per_node,  ///< from every layer, once for each of its nodes there
  };
  struct Layer {
    std::string nodes;        ///< a hostlist
    std::uint32_t count = 0;  ///< without its static consumers; kInfinite32: unlimited
    bool operator==(const Layer&) const = default;
  };
  struct Variable {
    std::string name;
    std::uint32_t value = 0;
    bool operator==(const Variable&) const = default;
  };

  std::string name;
  Mode mode = Mode::one_layer;
  std::vector<Layer> layers;  ///< lowest count first
  std::vector<Variable> variables;

  std::string license_of(const Layer& layer) const { return name + "(" + layer.nodes + ")"; }
  bool operator==(const ResourceHierarchy&) const = default;
};
using ResourceHierarchies = std::span<const ResourceHierarchy>;

void fields(codec::Archive& ar, ResourceHierarchy::Layer& layer);
void fields(codec::Archive& ar, ResourceHierarchy::Variable& variable);
void fields(codec::Archive& ar, ResourceHierarchy& hierarchy);

/// Null if there is none of that name.
const ResourceHierarchy* find_hierarchy(ResourceHierarchies all, std::string_view name);
/// Every layer with its count, as a list of licenses.
std::string layer_licenses(ResourceHierarchies all);
/// A job's request with the values in the place of variables: "power:full_node" becomes "power:1000".
std::string with_variables_replaced(std::string_view request, ResourceHierarchies all);
/// The ordinary licenses of a job's request. Errors: invalid_licenses, if it names a layer, has a hierarchical resource
/// among alternatives, or asks for more of one than any node could get.
Result<std::string> ordinary_licenses(std::string_view request, ResourceHierarchies all);

/// Adds to `taken` what a job takes of the layers for `count` of the resource. `nodes_in` gives the number of its nodes
/// in a layer, by position. `has` says whether a layer has so many free. Returns false if one is short; in that case
/// the first layer stands in for Mode::one_layer.
bool take_from_layers(const ResourceHierarchy& hierarchy, std::uint64_t count,
                      const std::function<std::size_t(std::size_t)>& nodes_in,
                      const std::function<bool(const std::string&, std::uint64_t)>& has, Licenses& taken);

}  // namespace flurm::model
