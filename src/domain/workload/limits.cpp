// workload/limits.cpp — see limits.hpp.
#include "workload/limits.hpp"

#include <algorithm>

#include "acct/fair_share.hpp"
#include "acct/policy.hpp"
#include "conf/slurm_keys.hpp"
#include "conf/values.hpp"

namespace flurm::workload {
namespace {

using acct::AssocLimits;
using acct::Qos;

template <class Owner, class Value>
struct LimitKey {
  std::string_view names;  // a dump and a table have different ones
  Value Owner::* member;
};

template <class Owner>
constexpr LimitKey<Owner, std::uint32_t> kCommonCounts[] = {
    {"grpjobs", &Owner::grp_jobs},
    {"grpjobsaccrue", &Owner::grp_jobs_accrue},
    {"grpsubmitjobs,grpsubmit", &Owner::grp_submit_jobs},
    {"grpwall", &Owner::grp_wall},
    {"maxwalldurationperjob,maxwall", &Owner::max_wall_pj},
    {"minpriothresh,minpriothres,minpriothreshold", &Owner::min_prio_thresh},
    {"priority", &Owner::priority},
};

template <class Owner>
constexpr LimitKey<Owner, acct::TresCounts> kCommonTres[] = {
    {"grptres", &Owner::grp_tres},
    {"grptresmins", &Owner::grp_tres_mins},
    {"grptresrunmins", &Owner::grp_tres_run_mins},
    {"maxtresperjob,maxtres", &Owner::max_tres_pj},
    {"maxtrespernode", &Owner::max_tres_pn},
    {"maxtresminsperjob,maxtresmins", &Owner::max_tres_mins_pj},
};

constexpr LimitKey<AssocLimits, std::uint32_t> kAssocCounts[] = {
    {"maxjobs", &AssocLimits::max_jobs},
    {"maxjobsaccrue", &AssocLimits::max_jobs_accrue},
    {"maxsubmitjobs,maxsubmit", &AssocLimits::max_submit_jobs},
};

constexpr LimitKey<Qos, std::uint32_t> kQosCounts[] = {
    {"maxjobspa,maxjobsperaccount", &Qos::max_jobs_pa},
    {"maxjobspu,maxjobsperuser,maxjobs", &Qos::max_jobs_pu},
    {"maxjobsaccruepa", &Qos::max_jobs_accrue_pa},
    {"maxjobsaccruepu", &Qos::max_jobs_accrue_pu},
    {"maxsubmitjobspa,maxsubmitpa", &Qos::max_submit_jobs_pa},
    {"maxsubmitjobspu,maxsubmitpu,maxsubmit", &Qos::max_submit_jobs_pu},
    {"gracetime", &Qos::grace_time},
    {"preemptexempttime", &Qos::preempt_exempt_time},
};

constexpr LimitKey<Qos, acct::TresCounts> kQosTres[] = {
    {"maxtresperaccount,maxtrespa", &Qos::max_tres_pa},
    {"maxtresperuser,maxtrespu", &Qos::max_tres_pu},
    {"maxtresrunminsperaccount,maxtresrunminspa", &Qos::max_tres_run_mins_pa},
    {"maxtresrunminsperuser,maxtresrunminspu", &Qos::max_tres_run_mins_pu},
    {"mintresperjob,mintres", &Qos::min_tres_pj},
};

constexpr LimitKey<Qos, double> kQosFactors[] = {
    {"usagefactor", &Qos::usage_factor},
    {"usagethreshold,usagethres", &Qos::usage_thres},
    {"limitfactor", &Qos::limit_factor},
};

constexpr conf::Word kQosFlags[] = {
    {"DenyOnLimit", acct::qos_flag::deny_limit},
    {"EnforceUsageThreshold", acct::qos_flag::enforce_usage_thres},
    {"NoDecay", acct::qos_flag::no_decay},
    {"NoReserve", acct::qos_flag::no_reserve},
    {"OverPartQOS", acct::qos_flag::over_part_qos},
    {"PartitionMaxNodes", acct::qos_flag::part_max_node},
    {"PartitionMinNodes", acct::qos_flag::part_min_node},
    {"PartitionTimeLimit", acct::qos_flag::part_time_limit},
    {"Relative", acct::qos_flag::relative},
    {"RequiresReservation", acct::qos_flag::req_resv},
    {"UsageFactorSafe", acct::qos_flag::usage_factor_safe},
    {"PartQOS", 0},
    {"None", 0},
};

bool is_among(std::string_view key, std::string_view names) { return std::ranges::count(split_names(names), key) != 0; }

template <class Owner, class Value, std::size_t N>
Value* limit_named(const LimitKey<Owner, Value> (&keys)[N], Owner& owner, std::string_view key) {
  for (const auto& each : keys)
    if (is_among(key, each.names)) return &(owner.*each.member);
  return nullptr;
}

template <class To, class From>
Result<void> assign(To& target, Result<From> parsed) {
  if (!parsed) return fail(std::move(parsed.error()));
  target = static_cast<To>(*parsed);
  return {};
}

Result<void> set_count(std::uint32_t& count, std::string_view key, std::string_view value) {
  if (value == "-1") return {};
  if (key.contains("wall")) return assign(count, conf::parse_time_min(value));
  if (key.ends_with("time") && value.contains(':')) return assign(count, conf::parse_time_s(value));
  return assign(count, conf::parse_number(value, 0, kInfinite32, kInfinite32));
}

Result<void> set_tres(acct::Books& books, acct::TresCounts& counts, std::string_view value) {
  FLURM_TRY(const NamedTres named, parse_named_tres(value));
  for (const auto& [name, count] : named) counts[tres_id(books, name)] = count;
  return {};
}

template <class Owner>
Result<void> set_common_field(acct::Books& books, Owner& owner, std::string_view key, std::string_view value) {
  constexpr std::string_view kWithoutEffect =
      "adminlevel,classification,comment,coordinator,defaultwckey,descr,description,flags,id,organization,wckeys";
  if (auto* count = limit_named(kCommonCounts<Owner>, owner, key)) return set_count(*count, key, value);
  if (auto* tres = limit_named(kCommonTres<Owner>, owner, key)) return set_tres(books, *tres, value);
  if (is_among(key, kWithoutEffect)) return {};
  return fail(Errc::einval, "unknown key");
}

void set_qos_list(acct::Books& books, acct::Assoc& assoc, std::string_view list) {
  assoc.qos.clear();
  assoc.delta_qos.clear();
  for (const std::string_view name : conf::split_list(list)) {
    if (name.starts_with('+') || name.starts_with('-'))
      assoc.delta_qos.push_back(fmt::format("{}{}", name.front(), qos_id(books, name.substr(1))));
    else
      assoc.qos.push_back(qos_id(books, name));
  }
}

}  // namespace

std::uint32_t tres_id(acct::Books& books, std::string_view name) {
  const std::string type = conf::lower(name.substr(0, name.find('/')));
  name.remove_prefix(std::min(type.size() + 1, name.size()));
  if (const acct::Tres* known = books.find_tres(type, name)) return known->id;
  const std::uint32_t id = books.next_tres_id++;
  books.tres.set(id, {id, type, std::string(name)});
  return id;
}

std::uint32_t qos_id(acct::Books& books, std::string_view name) {
  Qos qos;
  qos.name = conf::lower(name);
  if (const Qos* known = books.find_qos(qos.name)) return known->id;
  qos.id = books.next_qos_id++;
  books.qos.set(qos.id, qos);
  return qos.id;
}

Result<void> set_field(acct::Books& books, acct::Assoc& assoc, std::string_view key, std::string_view value) {
  if (auto* count = limit_named(kAssocCounts, assoc.limits, key)) return set_count(*count, key, value);
  if (key == "maxtresrunmins") return set_tres(books, assoc.limits.max_tres_run_mins, value);
  if (is_among(key, "fairshare,share,shares")) {
    if (!same_word(value, "parent")) return set_count(assoc.shares, key, value);
    assoc.shares = acct::kSharesOfParent;
  } else if (is_among(key, "defaultqos,defqos")) {
    assoc.limits.def_qos_id = qos_id(books, value);
  } else if (is_among(key, "qos,qoslevel")) {
    set_qos_list(books, assoc, value);
  } else if (key == "defaultaccount") {
    assoc.is_default = same_word(value, assoc.account);
  } else {
    return set_common_field(books, assoc.limits, key, value);
  }
  return {};
}

Result<void> set_field(acct::Books& books, Qos& qos, std::string_view key, std::string_view value) {
  if (auto* count = limit_named(kQosCounts, qos, key)) return set_count(*count, key, value);
  if (auto* tres = limit_named(kQosTres, qos, key)) return set_tres(books, *tres, value);
  if (auto* factor = limit_named(kQosFactors, qos, key)) return assign(*factor, conf::parse_decimal(value));
  if (key == "flags") return assign(qos.flags, conf::parse_flags(value, kQosFlags));
  if (key == "preemptmode")
    return assign(qos.preempt_mode, conf::parse_preempt_mode(same_word(value, "cluster") ? "off" : value));
  if (key != "preempt") return set_common_field(books, qos, key, value);
  for (const std::string_view name : conf::split_list(value)) qos.preempt.insert(qos_id(books, name));
  return {};
}

}  // namespace flurm::workload
