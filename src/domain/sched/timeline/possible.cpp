// sched/timeline/possible.cpp — the tests that a request must pass at submission.
#include "sched/timeline/possible.hpp"

#include <algorithm>
#include <optional>

#include "model/license_request.hpp"
#include "sched/timeline/layer_bounds.hpp"

namespace flurm::sched {
namespace {

Result<void> check_names(const model::JobRequest& r, const Cluster& cluster, const model::Settings& settings) {
  if (!r.req_nodes.empty()) {
    FLURM_TRY(Bitmap required, cluster.nodes_of(r.req_nodes));
    const bool contiguous = r.contiguous != kNoVal16 && r.contiguous != 0;
    if (contiguous && required.any()) required.set_range(required.first(), required.last());
    if (!r.any_of_nodes && r.max_nodes != kNoVal32 && r.max_nodes != 0 && required.count() > r.max_nodes)
      return fail(Errc::invalid_node_count, "--nodelist requires {} nodes, but the maximum node count is {}",
                  required.count(), r.max_nodes);
    if (!r.exc_nodes.empty()) {
      FLURM_TRY(const Bitmap excluded, cluster.nodes_of(r.exc_nodes));
      // A list that is longer than the node count only offers a choice, which --exclude narrows.
      if (!r.any_of_nodes && excluded.intersects(required))
        return fail(Errc::invalid_node_name, "--nodelist and --exclude overlap");
    }
  }
  if (!r.features.empty()) {
    FLURM_TRY(const Constraint constraint, Constraint::parse(r.features));
    for (const std::string& name : constraint.names())
      if (!cluster.has_feature(name)) return fail(Errc::invalid_feature, "no node has feature {}", name);
  }
  if (!r.prefer.empty()) {
    const auto constraint = Constraint::parse(r.prefer);
    if (!constraint) return fail(Errc::invalid_prefer, "{}", constraint.error().text);
    for (const std::string& name : constraint->names())
      if (!cluster.has_feature(name) && !settings.ignore_prefer_validation)
        return fail(Errc::invalid_prefer, "no node has feature {}", name);
  }
  return {};
}

/// --batch chooses among what the job's nodes are asked to have.
/// Source: slurm 22.05 src/slurmctld/job_scheduler.c _valid_batch_features().
Result<void> check_batch_features(const model::JobRequest& r) {
  if (r.batch_features.empty()) return {};
  FLURM_TRY(const Constraint constraint, Constraint::parse(r.features.empty() ? r.prefer : r.features));
  const std::vector<std::string> names = constraint.names();
  const bool has_alternatives = r.batch_features.str().contains('|');
  for (std::string_view rest = r.batch_features; !rest.empty();) {
    const std::string_view name = rest.substr(0, rest.find_first_of("&|"));
    if (std::ranges::find(names, name) == names.end()) return fail(Errc::batch_constraint, "--batch={}", name);
    if (has_alternatives) break;  // of those, Slurm checks the first alone
    rest.remove_prefix(std::min(name.size() + 1, rest.size()));
  }
  return {};
}

/// Where a job takes from every layer of its nodes, some node must have no layer that is too small.
Result<void> check_layers(std::string_view licenses, const Cluster& cluster, model::ResourceHierarchies all) {
  if (all.empty()) return {};
  for (const auto& [name, count] : model::licenses_of(licenses)) {
    const model::ResourceHierarchy* hierarchy = model::find_hierarchy(all, name);
    if (!hierarchy || hierarchy->mode == model::ResourceHierarchy::Mode::one_layer ||
        count <= hierarchy->layers.front().count)
      continue;
    Bitmap served(cluster.size()), too_small(cluster.size());
    for (const auto& layer : hierarchy->layers)
      if (const auto nodes = cluster.nodes_of(layer.nodes)) (layer.count < count ? too_small : served) |= *nodes;
    if (served.subset_of(too_small))
      return fail(Errc::invalid_licenses, "cannot allocate {} of {}: each node has a layer with fewer", count, name);
  }
  return {};
}

/// Slurm's words for what a node lacks.
std::string_view words(Lack lack) {
  switch (lack) {
    case Lack::nothing:
      return "";
    case Lack::cpus:
      return "CPU count per node can not be satisfied";
    case Lack::memory:
      return "Memory specification can not be satisfied";
    case Lack::tmp_disk:
      return "Temporary disk specification can not be satisfied";
    case Lack::shape:
      return "Socket, core and/or thread specification can not be satisfied";
  }
  return "";
}

}  // namespace

Result<void> knows_names(const model::JobRequest& request, const Cluster& cluster, const model::Settings& settings) {
  if (request.min_nodes == 0) return fail(Errc::invalid_node_count, "the node count is 0");
  FLURM_TRY_VOID(check_names(request, cluster, settings));
  FLURM_TRY_VOID(check_batch_features(request));
  if (request.licenses.empty()) return {};
  FLURM_TRY(const std::string ordinary, model::ordinary_licenses(request.licenses, settings.resources));
  FLURM_TRY_VOID(check_layers(request.licenses, cluster, settings.resources));
  return model::check_license_request(ordinary, cluster.licenses(), cluster.allows_zero_licenses());
}

Result<std::uint32_t> possible(const model::JobRequest& request, std::size_t partition, const Cluster& cluster,
                               const model::Settings& settings, Placer& placer, const Bitmap* within) {
  FLURM_TRY_VOID(knows_names(request, cluster, settings));
  FLURM_TRY(const Shape made, make_shape(request, partition, cluster, settings));
  const Shape& anywhere = made.preferred && !settings.ignore_prefer_validation ? *made.preferred : made;
  std::optional<Shape> inside;
  if (within && anywhere.nodes.any()) {
    inside = anywhere;
    inside->nodes &= *within;
    if (inside->nodes.none()) return std::unexpected(Error{Errc::requested_node_config_unavailable, {}});
  }
  if (!anywhere.boots.empty() && !settings.features.lets_boot(request)) {
    if (!inside) inside = anywhere;
    inside->nodes &= anywhere.ready;
    if (inside->nodes.none())
      return fail(Errc::invalid_feature, "no node has these features active, and the user is not in AllowUserBoot");
  }
  const Shape& shape = inside ? *inside : anywhere;
  const bool node_limit = shape.demand.max_nodes < shape.demand.min_nodes;  // waits for the partition to change
  if (shape.nodes.none()) return fail(Errc::requested_node_config_unavailable, "{}", words(shape.lack));
  const bool misplaced = shape.required.size() != 0 && !shape.required.subset_of(shape.nodes);
  const std::uint32_t nodes = misplaced ? 0 : placer.nodes_when_idle(shape, shape.nodes);
  if (misplaced || (!node_limit && nodes == 0))
    return std::unexpected(Error{Errc::requested_node_config_unavailable, {}});
  if (nodes != 0) FLURM_TRY_VOID(check_layer_counts(shape, cluster, settings.resources, placer));
  return nodes;
}

Result<std::uint32_t> possible_in(const model::JobRequest& request, std::size_t partition, const Cluster& cluster,
                                  const model::Settings& settings, Placer& placer, Reservations& reservations,
                                  const std::vector<std::string_view>& names, TimeS now) {
  FLURM_TRY(const Shape shape, make_shape(request, partition, cluster, settings));
  Result<std::uint32_t> refusal = fail(Errc::reservation_invalid);
  for (std::string_view name : names) {
    const ReservationIndex own = reservations.find(name);
    if (own == kNoReservation) continue;
    const ReservationAccess access = reservations.access({.own = own, .shape = &shape, .request = &request}, now, now + 1);
    if (access.closed == ReservationAccess::Closed::later || access.closed == ReservationAccess::Closed::maintenance) {
      // Its nodes can still change, even to some that the cluster does not have yet.
      auto anywhere = possible(request, partition, cluster, settings, placer, nullptr);
      if (!anywhere && anywhere.error().code == Errc::requested_node_config_unavailable) return 0;
      return anywhere;
    }
    if (access.closed != ReservationAccess::Closed::no) {
      refusal = fail(Errc::requested_node_config_unavailable, "Problem using reservation");
      continue;
    }
    // A FLEX job can wait for the nodes of other reservations, like a job without one.
    const bool is_flex = !reservations.config(own).binds();
    placer.bar(is_flex ? nullptr : access.barred.get());
    refusal = possible(request, partition, cluster, settings, placer, is_flex ? nullptr : &access.nodes);
    placer.bar(nullptr);
    if (refusal) break;
  }
  return refusal;
}

}  // namespace flurm::sched
