// handlers/accounting/shares.cpp — who has used how much of their share (sshare).
// Source: slurm 22.05 src/common/assoc_mgr.c assoc_mgr_get_shares().
#include <optional>
#include <unordered_map>

#include "acct/claim.hpp"
#include "acct/coordinators.hpp"
#include "acct/fair_share.hpp"
#include "auth/users.hpp"
#include "handlers/accounting/accounts.hpp"
#include "handlers/context/handlers.hpp"
#include "wire/msg/priority.hpp"

namespace flurm::ctld {
namespace {

bool wanted(const std::optional<std::vector<std::string>>& names, std::string_view name) {
  return !names || ctld::wanted(*names, name);
}

/// TRESRunMins in seconds, by association. acct::Policy would also count nodes and QOS, which sshare does not show.
std::unordered_map<std::uint32_t, acct::TresCounts> seconds_to_run(const state::ClusterState& state) {
  const acct::Books& books = *state.books;
  std::unordered_map<std::uint32_t, acct::TresCounts> own, total;
  const auto partition_named = [&](std::string_view name) { return state.partition(name); };
  const auto add = [&](const acct::Claimant& claim, std::int64_t left_s) {
    const std::uint64_t seconds = acct::counted_s(claim, left_s, acct::usage_factor(books, claim));
    acct::TresCounts& sums = own[claim.assoc];
    for (const auto& [tres, count] : claim.tres) sums[tres] += count * seconds;
  };
  acct::for_each_holder(books, state.active, state.settings, state.now, partition_named, add);
  for (const auto& [id, sums] : own)
    for (const acct::Assoc* at = books.assocs().find(id); at; at = books.assocs().find(at->parent_id))
      for (acct::TresCounts& above = total[at->id]; const auto& [tres, seconds] : sums) above[tres] += seconds;
  return total;
}

wire::SharesResponse shares_for(const state::ClusterState& state, const wire::SharesRequest& request,
                                const policy::Actor& actor) {
  const acct::Books& books = *state.books;
  wire::SharesResponse response;
  for (const auto& [id, tres] : books.tres.rows()) response.tres_names.push_back(tres_name(*tres));
  auto to_run = seconds_to_run(state);
  const auto shares = acct::fair_shares(books, state.assoc_usage, state.settings.priority);

  for (const acct::Assoc* each : by_name(books)) {
    const acct::Assoc& assoc = *each;
    if (assoc.deleted || !wanted(request.acct_list, assoc.account)) continue;
    if (!assoc.user.empty() && !wanted(request.user_list, assoc.user)) continue;
    if (!actor.may(Action::view_shares, policy::target_of(assoc))) continue;
    wire::AssocSharesObject& told = response.assoc_shares_list.emplace_back();
    const acct::Assoc* above = books.assocs().find(assoc.parent_id);
    told.assoc_id = assoc.id;
    told.cluster = assoc.cluster;
    told.user = assoc.user.empty() ? 0 : 1;
    told.name = told.user ? assoc.user : assoc.account;
    told.parent = told.user ? assoc.account : above ? above->account : "";
    told.partition = assoc.partition;
    told.shares_raw = above ? assoc.shares : kNoVal32;
    if (const acct::FairShare* share = shares.find(assoc.id)) {
      told.shares_norm = share->shares_norm;
      told.usage_norm = above ? share->usage_norm : kNoVal32;
      told.usage_efctv = share->usage_efctv;
      told.level_fs = share->level;
      told.fs_factor = share->factor;
    }
    const acct::Usage* past = state.assoc_usage.find(assoc.id);
    const acct::TresCounts& running = to_run[assoc.id];
    if (past) told.usage_raw = static_cast<std::uint64_t>(past->raw);
    const auto amount = [](const auto& amounts, std::uint32_t id, auto missing) {
      const auto at = amounts.find(id);
      return at == amounts.end() ? missing : at->second;
    };
    for (const auto& [id, tres] : books.tres.rows()) {
      told.usage_tres_raw.push_back(past ? amount(past->tres, id, 0.0) : 0.0);
      told.tres_run_secs.push_back(amount(running, id, std::uint64_t{0}));
      told.tres_grp_mins.push_back(amount(assoc.limits.grp_tres_mins, id, kInfinite64));
    }
  }
  return response;
}

}  // namespace

Answer share_info(Controller& c, const Call& call) {
  const auto* request = call.as<wire::SharesRequest>();
  if (!request) return rc_answer(call, Errc::communications_receive);
  return long_answer(call, wire::MsgType::RESPONSE_SHARE_INFO,
                     [state = c.replica.snapshot(), asked = *request, actor = c.actor(call.uid)] {
                       return shares_for(*state, asked, actor);
                     });
}

}  // namespace flurm::ctld
