// conf/flurm_conf.cpp — flurm.conf and its environment variables.
#include "conf/flurm_conf.hpp"

#include <algorithm>
#include <array>

#include "base/build_features.hpp"
#include "base/numbers.hpp"
#include "conf/records.hpp"
#include "conf/support.hpp"
#include "model/format.hpp"

namespace flurm::conf {
namespace {

/// The timeout is drawn between the number and twice that, so this is the only range that may be written out.
Result<void> election_timeout(std::string_view value, FlurmConf& out) {
  FLURM_TRY(const std::uint64_t low, parse_number(value.substr(0, value.find('-')), 10, 60000));
  if (value.contains('-') && !value.ends_with(fmt::format("-{}", 2 * low)))
    return fail(Errc::einval, "'{}' is not allowed: the maximum is always twice the minimum; write {}", value, low);
  out.raft_election_timeout_ms = static_cast<std::uint32_t>(low);
  return {};
}

Result<void> state_format(std::string_view value, FlurmConf& out) {
  const auto number = parse_number(value, value == "0" ? 0 : model::kLastReleaseFormat, 65535);
  if (!number)
    return fail(Errc::einval, "'{}' is not allowed; allowed: 0, or a format from {}, which is that of the last release", value,
                model::kLastReleaseFormat);
  out.state_format = static_cast<std::uint16_t>(*number);
  return {};
}

Result<void> controllers(std::string_view value, FlurmConf& out) {
  out.controllers.clear();
  for (std::string_view part : split_list(value)) out.controllers.emplace_back(part);
  if (out.controllers.size() % 2 == 0 || out.controllers.size() > 15)
    return fail(Errc::einval, "{} controllers; allowed: an odd number from 1 to 15", out.controllers.size());
  return {};
}

Result<void> link_tls(std::string_view value, FlurmConf& out) {
  using Tls = FlurmConf::LinkTls;
  for (const auto& [word, tls] : {std::pair{"no", Tls::no}, {"prefer", Tls::prefer}, {"require", Tls::require}})
    if (same_word(value, word)) {
      out.link_tls = tls;
      return {};
    }
  return fail(Errc::einval, "'{}' is not allowed; allowed: no, prefer, require", value);
}

Result<void> http_read(std::string_view value, FlurmConf& out) {
  using Read = FlurmConf::HttpRead;
  for (const auto& [word, who] : {std::pair{"token", Read::token}, {"local", Read::local}, {"anybody", Read::anybody}})
    if (same_word(value, word)) {
      out.http_read = who;
      return {};
    }
  return fail(Errc::einval, "'{}' is not allowed; allowed: token, local, anybody", value);
}

Result<void> check_numeric_address(std::string_view value) {
  if (value.find_first_not_of(value.contains(':') ? "0123456789abcdefABCDEF:." : "0123456789.") != value.npos)
    return fail(Errc::einval, "'{}' is not allowed; allowed: a numeric address such as 127.0.0.1", value);
  return {};
}

Result<void> http_address(std::string_view value, FlurmConf& out) {
  FLURM_TRY_VOID(check_numeric_address(value));
  out.http_address = value;
  return {};
}

Result<void> metrics_port(std::string_view value, FlurmConf& out) {
  FLURM_TRY(const auto port, parse_number(value, 0, 65535));
  out.metrics_port = static_cast<std::uint16_t>(port);
  return {};
}

template <int DailyWindow::* limit>
Result<void> power_save_time(std::string_view value, FlurmConf& out) {
  const std::string text = fmt::format("{:0>5}", value);
  const auto is_digit = [&](std::size_t at) { return text[at] >= '0' && text[at] <= '9'; };
  if (value.size() < 4 || text.size() != 5 || text[2] != ':' ||
      !std::ranges::all_of(std::array{0U, 1U, 3U, 4U}, is_digit) || text >= "24" || text[3] > '5')
    return fail(Errc::einval, "'{}' is not allowed; allowed: a time from 00:00 to 23:59", value);
  out.power_save_window.*limit = leading_number<int>(text) * 60 + leading_number<int>(text.substr(3));
  return {};
}

Result<void> backfill_order(std::string_view value, FlurmConf& out) {
  out.backfill.uses_predictions = same_word(value, "predicted");
  out.backfill.shortest_first = out.backfill.uses_predictions || same_word(value, "shortest");
  if (out.backfill.shortest_first || same_word(value, "priority")) return {};
  return fail(Errc::einval, "'{}' is not allowed; allowed: priority, shortest, predicted", value);
}

/// For keys whose default is in days, where nobody means the minutes that a bare number stands for in --time.
Result<std::uint32_t> parse_long_time_s(std::string_view value) { return parse_time_with_unit_s(value, true); }

template <std::uint32_t model::BackfillPolicy::* seconds, auto parse = parse_time_s>
Result<void> backfill_time(std::string_view value, FlurmConf& out) {
  FLURM_TRY(out.backfill.*seconds, parse(value));
  return {};
}

template <auto parse, std::vector<RetryRule> RetryRules::* rules>
Result<void> retry_rule(std::string_view value, FlurmConf& out) {
  FLURM_TRY(RetryRule rule, parse(value));
  (out.retry_rules.*rules).push_back(std::move(rule));
  return {};
}

Result<void> keep_nodes_time(std::string_view value, FlurmConf& out) {
  constexpr std::uint32_t kKeepMaxS = 24 * 3600;
  FLURM_TRY(out.retry_rules.keep_nodes_s, parse_long_time_s(value));
  if (out.retry_rules.keep_nodes_s > kKeepMaxS) return fail(Errc::einval, "'{}' is longer than a day", value);
  return {};
}

Result<void> bad_nodes(std::string_view value, FlurmConf& out) {
  FLURM_TRY(out.recovery_policy.bad_nodes, parse_bad_nodes(value));
  out.backfill.avoids_failed_nodes = out.recovery_policy.bad_nodes.mode != PolicyMode::off;
  return {};
}

Result<void> node_check(std::string_view value, FlurmConf& out) {
  FLURM_TRY(out.recovery_policy.node_check, parse_node_check(value));
  return {};
}

Result<void> idle_gpus(std::string_view value, FlurmConf& out) {
  FLURM_TRY(out.recovery_policy.idle_gpus.emplace_back(), parse_idle_gpus(value));
  return {};
}

Result<std::string> one_word_of(std::string_view allowed, std::string_view value) {
  for (const std::string_view word : split_list(allowed, ", "))
    if (same_word(word, value)) return std::string(word);
  return fail(Errc::einval, "'{}' is not allowed; allowed: {}", value, allowed);
}

Result<void> shard_placement(std::string_view value, FlurmConf& out) {
  FLURM_TRY(const std::string word, one_word_of("first, pack", value));
  out.backfill.packs_shards = word == "pack";
  return {};
}

/// A site with one QOS for each lab lists them all, and a job gets those of its association.
Result<void> default_qos_list(std::string_view value, FlurmConf& out) {
  constexpr std::size_t kNamesMax = 1000;
  const std::string list = lower(value);
  const std::vector<std::string_view> names = split_list(list);
  if (names.size() > kNamesMax) return fail(Errc::einval, "{} QOS; allowed: at most {}", names.size(), kNamesMax);
  out.default_qos_list.clear();
  for (const std::string_view name : names) {
    if (std::ranges::count(names, name) > 1) return fail(Errc::einval, "QOS {} is listed twice", name);
    out.default_qos_list.append(out.default_qos_list.empty() ? "" : ",").append(name);
  }
  return {};
}

Result<void> lua_version(std::string_view value, FlurmConf& out) {
  FLURM_TRY(out.lua.version, one_word_of("compatible, 5.1, 5.3, 5.4", value));
  if (value == "5.1" && !is_built_with(BuildFeature::lua51))
    return fail(Errc::einval, "{}", missing_feature_message(BuildFeature::lua51));
  return {};
}

Result<void> gres_form(std::string_view value, FlurmConf& out) {
  FLURM_TRY(out.lua.gres_form, one_word_of("auto, slash, colon", value));
  return {};
}

template <std::string WebOptions::* path>
Result<void> web_file(std::string_view value, FlurmConf& out) {
  if (!value.empty() && !value.starts_with('/')) return fail(Errc::einval, "'{}' is not an absolute path", value);
  out.web.*path = value;
  return {};
}

template <std::string WebOptions::* name>
Result<void> web_name(std::string_view value, FlurmConf& out) {
  out.web.*name = lower(value);
  if ((out.web.*name).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.") == std::string::npos) return {};
  return fail(Errc::einval, "'{}' is not allowed; allowed: letters, digits, '-', '_' and '.'", value);
}

Result<void> http_tls(std::string_view value, FlurmConf& out) {
  FLURM_TRY(const std::string word, one_word_of("prefer, require", value));
  out.web.requires_tls = word == "require";
  return {};
}

Result<void> http_url(std::string_view value, FlurmConf& out) {
  if (!value.starts_with("http://") && !value.starts_with("https://"))
    return fail(Errc::einval, "'{}' does not start with http:// or https://", value);
  out.web.url = std::string(value) + (value.ends_with('/') ? "" : "/");
  return {};
}

template <std::uint32_t WebOptions::* time>
Result<void> session_time(std::string_view value, FlurmConf& out) {
  FLURM_TRY(out.web.*time, parse_long_time_s(value));
  if (out.web.*time != 0 && out.web.*time <= 365 * 24 * 3600) return {};
  return fail(Errc::einval, "'{}' is not allowed; allowed: 0:01 to 365-0", value);
}

Result<void> trusted_proxies(std::string_view value, FlurmConf& out) {
  out.web.trusted_proxies.clear();
  for (const std::string_view address : split_list(value)) {
    FLURM_TRY_VOID(check_numeric_address(address));
    out.web.trusted_proxies.push_back(lower(address));
  }
  return {};
}

Result<void> audit_retention(std::string_view value, FlurmConf& out) {
  FLURM_TRY(out.audit_retention_s, parse_long_time_s(value));
  if (out.audit_retention_s != 0) return {};
  return fail(Errc::einval, "'{}' is not allowed; allowed: a time of at least 0:01, such as 90-0, or UNLIMITED", value);
}

/// Each of several lines counts.
template <std::vector<std::string> Exemptions::* names>
Result<void> exempt(std::string_view value, FlurmConf& out) {
  for (const std::string_view name : split_list(value)) (out.exemptions.*names).emplace_back(name);
  return {};
}

/// Whom a key concerns. Each line of a cluster_list adds to it.
enum class KeyScope : std::uint8_t { host, cluster, cluster_list };

struct FlurmKey {
  Key<FlurmConf> key;
  std::string_view variable;  // of the environment; empty: FLURM_ and the key in capitals
  KeyScope scope = KeyScope::host;
};

std::span<const FlurmKey> flurm_keys() {
  using C = FlurmConf;
  using enum KeyScope;
  static const FlurmKey kKeys[] = {
      {{.name = "ControllerName", .field = &C::controller_name}, "FLURM_NODE_NAME"},
      {{.name = "Controllers", .custom = controllers}, "FLURM_CLUSTER_NODES"},
      {{.name = "Cookie", .field = &C::cookie}, {}},
      {{.name = "CookieFile", .field = &C::cookie_file}, {}},
      {{.name = "ControllerPort", .field = &C::controller_port, .low = 1, .high = 65535}, {}},
      {{.name = "LinkTls", .custom = link_tls}, {}},
      {{.name = "HttpPort", .field = &C::http_port, .low = 0, .high = 65535}, {}},
      {{.name = "HttpAddress", .custom = http_address}, {}},
      {{.name = "HttpRead", .custom = http_read}, {}, cluster},
      {{.name = "HttpCertFile", .custom = web_file<&WebOptions::cert_file>}, {}},
      {{.name = "HttpKeyFile", .custom = web_file<&WebOptions::key_file>}, {}},
      {{.name = "HttpCaFile", .custom = web_file<&WebOptions::ca_file>}, {}},
      {{.name = "HttpServerName", .custom = web_name<&WebOptions::server_name>}, {}},
      {{.name = "HttpTls", .custom = http_tls}, {}},
      {{.name = "HttpUrl", .custom = http_url}, {}, cluster},
      {{.name = "HttpSessionTime", .custom = session_time<&WebOptions::session_s>}, {}, cluster},
      {{.name = "HttpIdleTime", .custom = session_time<&WebOptions::idle_s>}, {}, cluster},
      {{.name = "HttpTrustedProxies", .custom = trusted_proxies}, {}},
      {{.name = "HttpProxyUserHeader", .custom = web_name<&WebOptions::proxy_user_header>}, {}},
      {{.name = "HttpProxySecretFile", .custom = web_file<&WebOptions::proxy_secret_file>}, {}},
      {{.name = "MetricsPort", .custom = metrics_port}, {}},
      {{.name = "AuditRetention", .custom = audit_retention}, {}, cluster},
      {{.name = "AuditMaxSize", .field = &C::audit_max_size_mib, .low = 1, .high = 512}, {}, cluster},
      {{.name = "RaDataDir", .field = &C::ra_data_dir}, "FLURM_RA_DATA_DIR"},
      {{.name = "LogDir", .field = &C::log_dir}, {}},
      {{.name = "BackfillOrder", .custom = backfill_order}, {}, cluster},
      {{.name = "BackfillGuardTime", .custom = backfill_time<&model::BackfillPolicy::guard_s, parse_long_time_s>}, {}, cluster},
      {{.name = "BackfillStarvationTime", .custom = backfill_time<&model::BackfillPolicy::starvation_s>}, {}, cluster},
      {{.name = "ShardPlacement", .custom = shard_placement}, {}, cluster},
      {{.name = "DefaultQOSList", .custom = default_qos_list}, "FLURM_DEFAULT_QOS_LIST", cluster},
      {{.name = "RequestAdvice", .field = &C::request_advice}, {}, cluster},
      {{.name = "RetryDefault", .custom = retry_rule<parse_retry_default, &RetryRules::defaults>}, {}, cluster_list},
      {{.name = "RetryMax", .custom = retry_rule<parse_retry_maximum, &RetryRules::maxima>}, {}, cluster_list},
      {{.name = "RetryKeepNodesTime", .custom = keep_nodes_time}, {}, cluster},
      {{.name = "BadNodes", .custom = bad_nodes}, {}, cluster},
      {{.name = "NodeCheck", .custom = node_check}, {}, cluster},
      {{.name = "IdleGpus", .custom = idle_gpus}, {}, cluster_list},
      {{.name = "JobSubmitLuaVersion", .custom = lua_version}, {}, cluster},
      {{.name = "JobSubmitGresForm", .custom = gres_form}, {}, cluster},
      {{.name = "WaivedSettings", .custom = exempt<&Exemptions::waived_settings>}, {}, cluster_list},
      {{.name = "TrustedUsers", .custom = exempt<&Exemptions::trusted_users>}, {}, cluster_list},
      {{.name = "TrustedGroups", .custom = exempt<&Exemptions::trusted_groups>}, {}, cluster_list},
      {{.name = "PowerSaveBeginTime", .custom = power_save_time<&DailyWindow::begin>}, {}, cluster},
      {{.name = "PowerSaveEndTime", .custom = power_save_time<&DailyWindow::end>}, {}, cluster},
      {{.name = "RaftElectionTimeout", .custom = election_timeout}, {}},
      {{.name = "RaftHeartbeatInterval", .field = &C::raft_heartbeat_interval_ms, .low = 1, .high = 60000}, {}},
      {{.name = "RaftSnapshotInterval", .field = &C::raft_snapshot_interval, .low = 16, .high = 100000000}, {}},
      {{.name = "ShadowPort", .field = &C::shadow_port, .low = 1, .high = 65535}, {}},
      {{.name = "SyncInterval", .field = &C::sync_interval_s, .low = 1, .high = 3600}, {}},
      {{.name = "SlurmAddress", .field = &C::slurm_address}, {}},
      {{.name = "StateFormat", .custom = state_format}, {}},
  };
  return kKeys;
}

/// Parameters of the deployment guide that have their home elsewhere.
struct Elsewhere {
  std::string_view key, home;
};
constexpr Elsewhere kElsewhere[] = {
    {"ClusterName", "slurm.conf: ClusterName"},
    {"SlurmctldHost", "slurm.conf: SlurmctldHost"},
    {"SlurmctldPort", "slurm.conf: SlurmctldPort"},
    {"SlurmdPort", "slurm.conf: SlurmdPort"},
    {"ConfigFile", "the environment: FLURM_CONFIG_FILE"},
    {"StateDir", "flurm.conf: RaDataDir"},
    {"SpoolDir", "slurm.conf: SlurmdSpoolDir"},
    {"SchedulerPlugin", "slurm.conf: SchedulerType"},
    {"MaxJobCount", "slurm.conf: MaxJobCount"},
    {"DefaultTimeLimit", "slurm.conf: DefaultTime of a PartitionName line"},
    {"MaxTimeLimit", "slurm.conf: MaxTime of a PartitionName line"},
    {"Partitions", "slurm.conf: PartitionName lines"},
    {"AuthType", "slurm.conf: AuthType"},
    {"LogLevel", "slurm.conf: SlurmctldDebug"},
    {"HeartbeatInterval", "slurm.conf: SlurmdTimeout (the interval is a third of it)"},
    {"HeartbeatTimeout", "slurm.conf: SlurmdTimeout"},
    {"NodeDownThreshold", "slurm.conf: SlurmdTimeout"},
    {"CheckpointDir", "flurm.conf: RaDataDir"},
    {"CheckpointInterval", "flurm.conf: RaftSnapshotInterval, in log entries"},
};

std::string variable_name(const FlurmKey& key) {
  if (!key.variable.empty()) return std::string(key.variable);
  std::string name = "FLURM_";
  for (std::size_t i = 0; i < key.key.name.size(); ++i) {
    const char c = key.key.name[i];
    const bool capital = c >= 'A' && c <= 'Z';
    if (capital && i > 0) name += '_';
    name += capital ? c : static_cast<char>(c - 'a' + 'A');
  }
  return name;
}

void apply_flurm_key(const Key<FlurmConf>& key, std::string_view name, std::string_view value, const Report& report,
                     FlurmConf& conf) {
  if (auto done = apply(key, value, conf); !done) report.error(name, done.error().text);
}

void apply_environment(const Environment& environment, FlurmConf& conf, std::vector<Diagnostic>& out) {
  for (const FlurmKey& one : flurm_keys()) {
    const std::string name = variable_name(one);
    auto it = environment.find(name);
    if (it == environment.end()) continue;
    apply_flurm_key(one.key, name, it->second, {out, "environment", 0}, conf);
  }
}

void read_line(const Line& line, const Report& report, FlurmConf& conf) {
  const auto& [name, value] = line.pairs[0];
  if (line.pairs.size() > 1) report.error(name, fmt::format("'{}' does not belong on this line; a value with spaces needs quotes", line.pairs[1].key));
  if (same_word(name, "ScheduleInterval"))
    return report.error(name, "is not a valid key; the scheduler runs after every change");
  for (const Elsewhere& other : kElsewhere)
    if (same_word(other.key, name))
      return report.error(name, fmt::format("is not a valid key; the equivalent is in {}", other.home));
  for (const FlurmKey& one : flurm_keys()) {
    if (!same_word(one.key.name, name)) continue;
    apply_flurm_key(one.key, one.key.name, value, report, conf);
    return;
  }
  report.error(name, "is not a key of flurm.conf");
}

std::string line_of(std::string_view key, std::string_view value) {
  std::string escaped;
  for (const char c : value) escaped.append(c == '#' || c == '\\' ? "\\" : "") += c == '\n' ? ' ' : c;
  const bool needs_quotes = escaped.empty() || escaped.find_first_of(" \t") != escaped.npos;
  return fmt::format("{0}={1}{2}{1}\n", key, needs_quotes ? "\"" : "", escaped);
}

}  // namespace

FlurmConfParts split_flurm_conf(std::string_view text, const Environment& environment) {
  std::vector<Diagnostic> left_to_parser;
  const std::vector<Line> lines = read_lines(text, "flurm.conf", no_includes, left_to_parser).lines;
  FlurmConfParts parts;
  for (const FlurmKey& one : flurm_keys()) {
    std::vector<std::string> values;
    for (const Line& line : lines)
      if (same_word(line.pairs[0].key, one.key.name)) values.push_back(line.pairs[0].value);
    if (one.scope == KeyScope::host) {
      if (!values.empty()) parts.host[std::string(one.key.name)] = values.back();
      continue;
    }
    if (const auto variable = environment.find(variable_name(one)); variable != environment.end()) {
      std::erase_if(values, [&](const auto& each) { return one.scope == KeyScope::cluster || each == variable->second; });
      values.push_back(variable->second);
    }
    for (const std::string& value : values) parts.cluster += line_of(one.key.name, value);
  }
  return parts;
}

Result<std::string> no_includes(const std::string&) { return fail(Errc::io, "Include is not supported in flurm.conf"); }

Result<FlurmConf> parse_flurm_conf(std::string_view text, const std::string& file, const IncludeText& include,
                                   const Environment& environment, std::vector<Diagnostic>& out) {
  const std::size_t before = out.size();
  FlurmConf conf;
  const std::vector<Line> lines = read_lines(text, file, include, out).lines;
  for (const Line& line : lines) read_line(line, {out, line.file, line.number}, conf);
  check_support("flurm.conf", lines, out);
  for (const char* key : {"BadNodes", "NodeCheck"}) {
    const auto has_key = [&](const Line& line) { return same_word(line.pairs[0].key, key); };
    if (const auto first = std::ranges::find_if(lines, has_key); std::ranges::count_if(lines, has_key) > 1)
      Report{out, first->file, first->number}.critical(key, "is set more than once; write all of its options on one line");
  }
  apply_environment(environment, conf, out);
  if (auto error = first_error(out, before); !error.empty()) return fail(Errc::einval, "{}", error);
  return conf;
}

Exemptions parse_exemptions(std::string_view text, const Environment& environment) {
  std::vector<Diagnostic> left_to_controllers;
  FlurmConf conf;
  for (const Line& line : read_lines(text, "flurm.conf", no_includes, left_to_controllers).lines)
    read_line(line, {left_to_controllers, line.file, line.number}, conf);
  apply_environment(environment, conf, left_to_controllers);
  return conf.exemptions;
}

}  // namespace flurm::conf
