// simulator/faults.cpp — see faults.hpp.
#include "simulator/faults.hpp"

#include <algorithm>

#include "base/hostlist.hpp"
#include "conf/values.hpp"
#include "simulator/draw.hpp"

namespace flurm::simulator {
namespace {

/// What is drawn, in the place of a node's ID.
constexpr std::uint64_t kDrawsError = 1ULL << 32, kDrawsTime = kDrawsError + 1, kDrawsCheck = kDrawsError + 2,
                        kDrawsNode = kDrawsError + 3, kDrawsUser = kDrawsError + 4;

Result<double> parse_chance(std::string_view text) {
  const auto amount = conf::parse_node_amount(text);
  if (!amount || !amount->is_percent) return fail(Errc::einval, "'{}' is not allowed; allowed: 0% to 100%", text);
  return amount->value / 100;
}

Result<std::set<model::NodeId>> named_nodes(const state::ClusterState& state, const std::string& list) {
  FLURM_TRY(const auto names, expand_hosts(list));
  std::set<model::NodeId> ids;
  for (const std::string& name : names) {
    const model::Node* node = state.node(name);
    if (!node) return fail(Errc::invalid_node_name, "there is no node {}", name);
    ids.insert(node->id);
  }
  return ids;
}

}  // namespace

Result<FaultOptions> parse_faults(std::string_view text) {
  using conf::policy_option;
  const auto as_text = [](std::string_view value) { return Result<std::string>(value); };
  const auto as_seed = [](std::string_view value) { return conf::parse_number(value, 0, kInfinite32); };
  FaultOptions out;
  FLURM_TRY_VOID(conf::read_policy_options(
      text, {policy_option("nodes", out.nodes, conf::parse_node_amount), policy_option("bad", out.bad, as_text),
             policy_option("fail", out.fail, parse_chance), policy_option("after", out.after_s, conf::parse_time_s),
             policy_option("errors", out.errors, parse_chance), policy_option("user", out.user, as_text),
             policy_option("user-nodes", out.user_nodes, as_text), policy_option("detect", out.detect, parse_chance),
             policy_option("repair", out.repair_s, conf::parse_time_s), policy_option("seed", out.seed, as_seed)}));
  if (out.user.empty() && !out.user_nodes.empty()) return fail(Errc::einval, "user-nodes needs user=");
  return out;
}

Result<Faults> Faults::make(FaultOptions options, const state::ClusterState& state) {
  Faults faults;
  FLURM_TRY(faults.bad_, named_nodes(state, options.bad));
  FLURM_TRY(faults.user_nodes_, named_nodes(state, options.user_nodes));
  faults.options_ = std::move(options);
  std::vector<std::pair<double, model::NodeId>> order;
  state.nodes.for_each([&](std::uint64_t id, const auto& node) {
    if (node->usable()) order.emplace_back(faults.draw(id, 0, kDrawsNode), node->id);
    return true;
  });
  std::ranges::sort(order);
  order.resize(std::min<std::size_t>(order.size(), faults.options_.nodes.of(order.size())));
  for (const auto& each : order) faults.bad_.insert(each.second);
  return faults;
}

double Faults::draw(std::uint64_t a, std::uint64_t b, std::uint64_t c) const {
  return drawn_from({options_.seed, a, b, c});
}

std::optional<Faults::Failure> Faults::failure_of(const model::Job& job, std::size_t index,
                                                  const workload::Job& recorded) const {
  const auto chance = [&](std::uint64_t what) { return draw(index, job.restart_count, what); };
  const auto any_node = [&](auto test) {
    return std::ranges::any_of(job.allocation->shares, test, &model::NodeShare::node);
  };
  const bool is_of_node = any_node([&](model::NodeId id) { return bad_.contains(id) && chance(id) < options_.fail; });
  const bool is_of_user = !options_.user.empty() && recorded.request.user == options_.user &&
                          any_node([&](model::NodeId id) { return user_nodes_.empty() || user_nodes_.contains(id); });
  const double spread = std::min(options_.errors, 1 - options_.errors);
  const double own_rate = options_.errors + spread * (2 * draw(job.request->user_id, 0, kDrawsUser) - 1);
  if (!is_of_node && !is_of_user && chance(kDrawsError) >= own_rate) return std::nullopt;
  const std::int64_t longest_s = std::min<std::int64_t>(recorded.run_s, job.end_time - job.start_time);
  const auto after_s = static_cast<std::int64_t>(chance(kDrawsTime) * static_cast<double>(longest_s));
  return Failure{std::min<std::int64_t>(after_s, options_.after_s), is_of_node};
}

bool Faults::fails_check(const model::Job& job) const {
  const model::NodeId node = job.allocation->shares.front().node;
  return bad_.contains(node) && draw(node, static_cast<std::uint64_t>(job.start_time.v), kDrawsCheck) < options_.detect;
}

}  // namespace flurm::simulator
