// ctld/reconfiguration.cpp — see reconfiguration.hpp.
#include "ctld/reconfiguration.hpp"

#include <algorithm>

#include "conf/restart_settings.hpp"
#include "config_loader/enforcement.hpp"
#include "config_loader/lua_check.hpp"
#include "fmt/ranges.h"
#include "handlers/audit/config_changes.hpp"
#include "handlers/audit/request_audit.hpp"
#include "http_api/config_versions.hpp"
#include "io/await.hpp"
#include "io/file_access.hpp"
#include "io/worker.hpp"
#include "replica/leader_proxy.hpp"
#include "state/format.hpp"
#include "state/rules.hpp"
#include "translate/configure.hpp"
#include "translate/partition_qos.hpp"

namespace flurm::ctld {
namespace {

using Keeps = Reconfiguration::Request::Keeps;

Reconfiguration::Request request_of_start(std::string act, Keeps keeps) {
  return {.origin = {.via = "start", .privileged = true}, .act = std::move(act), .keeps = keeps};
}

/// Whether more than half of the members were started with the files of `digests`, and these are no leftovers.
bool has_quorum(const HostFiles::Reports& reports, const model::FileDigests& digests,
                const state::ConfigHistory& history) {
  const auto votes = std::ranges::count_if(reports, [&](const auto& each) {
    const auto& [controller, report] = each;
    return report && report->votes && report->digests == digests && history.outdated_among(controller, digests).empty();
  });
  return 2 * static_cast<std::size_t>(votes) > reports.size();
}

/// The answering members' files: those that most have come first, and among those `own`'s.
std::vector<const DiskReport*> by_popularity(const HostFiles::Reports& reports, const std::string& own) {
  std::vector<const DiskReport*> all;
  for (const auto& [controller, report] : reports)
    if (report && report->files) all.insert(controller == own ? all.begin() : all.end(), &*report);
  const std::vector<const DiskReport*> unsorted = all;
  std::ranges::stable_sort(all, std::greater(), [&](const DiskReport* one) {
    return std::ranges::count(unsorted, one->digests, &DiskReport::digests);
  });
  return all;
}

}  // namespace

void Reconfiguration::attach(cluster::Link& link) {
  link_ = &link;
  link.on_call(cluster::CallKind::reread, [this](std::uint64_t, const std::string&) { return reread_for_another(); });
}

bool Reconfiguration::has_versions() const {
  return state::follows(c_.replica.format(), state::Rule::has_config_versions);
}

Reconfiguration::Step Reconfiguration::catch_up() {
  FLURM_AWAIT_VOID(c_.leader_proxy().fence(io::Deadline::in_ms(std::uint64_t{500} * c_.config->msg_timeout)));
  in_force_.follow();
  co_return Result<void>{};
}

Reconfiguration::Step Reconfiguration::in_turn(Step step) {
  co_await turn_.enter();
  Result<void> done = co_await catch_up();
  if (done) done = co_await step;
  turn_.leave();
  co_return done;
}

Reconfiguration::Step Reconfiguration::establish() {
  if (c_.replica.snapshot()->settings.cluster_name.empty()) return in_turn(configure_new_cluster());
  if (has_versions() && !c_.replica.configuration().in_force()) return in_turn(adopt_first_version());
  return count_votes();
}

Reconfiguration::Step Reconfiguration::configure_new_cluster() {
  if (!c_.replica.snapshot()->settings.cluster_name.empty()) co_return Result<void>{};  // another leader was quicker
  Request request = request_of_start("start", Keeps::states);
  request.base = 0;
  co_return co_await commit(files_.at_start(), std::move(request));
}

Reconfiguration::Step Reconfiguration::count_votes() {
  if (!files_.votes()) co_return Result<void>{};
  co_return co_await in_turn(follow_votes());
}

/// With the defaults that the cluster has chosen.
LoadedConfig Reconfiguration::started_with() const {
  const state::ConfigVersion* version = c_.replica.configuration().in_force();
  model::ConfigFiles files = files_.at_start().texts;
  if (version && version->files.clients_release != 0) files.clients_release = version->files.clients_release;
  if (version && files.lua_version.empty()) files.lua_version = version->files.lua_version;
  LoadedConfig loaded = site::load_stored(files);
  return loaded.config ? loaded : files_.at_start();
}

Reconfiguration::Step Reconfiguration::follow_votes() {
  const state::ConfigHistory history = c_.replica.configuration();
  if (!history.in_force()) {
    // Without a version, stale files cannot be told from new ones, so only a controller that is alone decides.
    if (has_versions()) co_return Result<void>{};
    const std::optional<LoadedConfig> unchanged = as_in_state(files_.at_start().texts);
    if (unchanged && unchanged->texts != *c_.texts) in_force_.use(*unchanged);
    if (!unchanged && link_->members().size() == 1) {
      FLURM_AWAIT_VOID(commit(files_.at_start(), request_of_start("start", Keeps::states)));
    }
    if (unchanged || link_->members().size() == 1) files_.withdraw_vote();
    co_return Result<void>{};
  }
  const model::FileDigests digests = files_.digests();
  if (files_.at_start().texts.texts == history.in_force()->files.texts ||
      !history.outdated_among(c_.member_name, digests).empty())
    files_.withdraw_vote();
  if (!files_.votes()) co_return Result<void>{};
  const HostFiles::Reports reports = co_await files_.survey(false);
  if (!files_.votes() || !has_quorum(reports, digests, history)) co_return Result<void>{};
  Request request = request_of_start("start", Keeps::states);
  request.base = history.number();
  const Result<void> done = co_await commit(started_with(), std::move(request));
  if (!done && done.error().code == Errc::outdated) co_return Result<void>{};  // another voter was quicker
  if (done && c_.config->slurmctld_params.enable_configless) c_.send_reconfiguration();
  if (done) files_.withdraw_vote();
  co_return done;
}

/// The files with the defaults under which they give the settings that a controller without versions has committed.
std::optional<LoadedConfig> Reconfiguration::as_in_state(model::ConfigFiles files) const {
  for (const std::uint32_t release : {files.clients_release, 2205U, 2311U}) {
    files.clients_release = release;
    LoadedConfig loaded = site::load_stored(files);
    const auto topologies = loaded.config ? read_topologies(*loaded.config, loaded.files) : fail(Errc::einval);
    if (!topologies) continue;
    state::Configure command = configure_command(*loaded.config, c_.slurm_user, *topologies);
    const auto current = c_.replica.snapshot();
    command.settings.reports_max = current->settings.reports_max;  // 0.4.0 derives another from the same files
    if (configuration_digest(command, state::kLastReleaseFormat) == current->settings.digest) return loaded;
  }
  return std::nullopt;
}

Reconfiguration::Step Reconfiguration::adopt_first_version() {
  if (c_.replica.configuration().in_force()) co_return Result<void>{};
  const HostFiles::Reports reports = co_await files_.survey(true);
  Request request = request_of_start("upgrade", Keeps::all);
  request.base = 0;
  std::optional<LoadedConfig> found = as_in_state(*c_.texts);  // the disks may have been edited since
  for (const DiskReport* report : by_popularity(reports, c_.member_name))
    if (auto same = as_in_state(*report->files)) {
      found = std::move(same);
      break;
    }
  if (found) co_return co_await commit(std::move(*found), std::move(request));
  // The one that does not answer may have them, so the next look decides.
  if (!std::ranges::all_of(reports, [](const auto& each) { return each.second.has_value(); })) co_return Result<void>{};
  // Without a version, a quorum with new files looks like one with stale files.
  const model::FileDigests own = model::digests_of(files_.at_start().texts);
  if (std::ranges::all_of(reports,
                          [&](const auto& each) { return each.second->votes && each.second->digests == own; })) {
    request.act = "start";
    request.keeps = Keeps::states;
    co_return co_await commit(files_.at_start(), std::move(request));
  }
  // No controller has the files from which the state's settings came. Those stay until the next reconfiguration.
  log(Level::warn, "ctld.edit_not_applied");
  state::ChangeConfigFiles change = co_await next_version(*c_.texts, std::move(request));
  FLURM_AWAIT_VOID(c_.replica.propose(std::move(change)));
  co_return Result<void>{};
}

Reconfiguration::Step Reconfiguration::vet(LoadedConfig& loaded) {
  Result<void> checked;
  const conf::WebOptions web = c_.web;
  auto checking = io::access_file(c_.loop, "slurm.conf", [&] {
    if (loaded.config && !loaded.stamps.empty())
      if (auto found = site::with_lua_version({}, loaded.config->plugindir); !found.version.empty())
        loaded.texts.lua_version = std::move(found.version);
    checked = site::check_reconfiguration(loaded, web);
  });
  co_await checking;
  log_diagnostics(loaded.diagnostics);
  if (const auto state = c_.replica.snapshot(); checked && state->books_version != 0) {
    std::vector<conf::Diagnostic> reported;
    const auto own = site::cluster_settings(loaded.texts, reported);
    checked = check_accounting_names(*loaded.config, own ? own->default_qos_list : "", *state->books);
  }
  if (checked && conf::changes_identity(*c_.config, *loaded.config))
    checked = fail(Errc::einval, "a new ClusterName or SlurmUser needs a restart");
  if (checked) co_return checked;
  const Errc code = checked.error().code == Errc::eperm ? Errc::einval : checked.error().code;
  co_return fail(code, "{}; the previous configuration remains in effect", checked.error().text);
}

Reconfiguration::Step Reconfiguration::reconfigure(Request request, bool only_if_changed) {
  constexpr int kTriesMax = 3;  // a tool may ask all controllers at once
  for (int tries = 1;; ++tries) {
    Result<void> done = co_await in_turn(reconfigure_once(request, only_if_changed));
    if (done || done.error().code != Errc::outdated || tries == kTriesMax) co_return done;
  }
}

Reconfiguration::Step Reconfiguration::reconfigure_once(Request request, bool only_if_changed) {
  const state::ConfigHistory history = c_.replica.configuration();
  request.base = history.number();
  FLURM_AWAIT(LoadedConfig loaded, files_.read(c_.texts->clients_release));
  if (only_if_changed && loaded.texts.texts == c_.texts->texts) co_return Result<void>{};
  if (const auto outdated = history.outdated_among(c_.member_name, files_.digests()); !outdated.empty())
    co_return fail(Errc::einval,
                   "controller {} has an outdated {}, which version {} of the configuration has replaced; update it "
                   "(see 'flurm config diff'), or use 'flurm config apply' to go back to it",
                   c_.member_name, fmt::join(outdated, ", "), history.number());
  loaded.texts.lua_version = c_.texts->lua_version;
  FLURM_AWAIT_VOID(vet(loaded));
  FLURM_AWAIT_VOID(commit(std::move(loaded), std::move(request)));
  if (!has_versions())
    for (const cluster::Member& member : link_->members())
      if (member.id != link_->self()) io::spawn(tell_to_reread(member));
  co_return Result<void>{};
}

io::Task<Result<LoadedConfig>> Reconfiguration::check(model::ConfigFiles files) {
  FLURM_AWAIT_VOID(catch_up());
  if (!c_.replica.configuration().in_force()) co_return fail(Errc::not_supported, api::kNoConfigVersions);
  const std::string* own = files.text("flurm.conf");
  site::put_flurm_conf(files, own ? std::string(*own) : std::string());
  if (files.lua_version.empty()) files.lua_version = c_.texts->lua_version;
  auto loading = io::on_slow_worker(c_.loop, [&] { return site::load_stored(files); });
  LoadedConfig loaded = co_await loading;
  loaded.path = files_.at_start().path;
  FLURM_AWAIT_VOID(vet(loaded));
  co_return loaded;
}

Reconfiguration::Step Reconfiguration::apply(LoadedConfig loaded, Request request) {
  return in_turn(commit(std::move(loaded), std::move(request)));
}

Result<state::Configure> Reconfiguration::command_for(const LoadedConfig& loaded, Keeps keeps) const {
  std::vector<conf::Diagnostic> reported;
  FLURM_TRY(auto topologies, read_topologies(*loaded.config, loaded.files));
  FLURM_TRY(const conf::FlurmConf own, site::cluster_settings(loaded.texts, reported));
  const auto current = c_.replica.snapshot();
  state::Configure command = configure_command(*loaded.config, c_.slurm_user, std::move(topologies));
  if (const std::string& stored = current->settings.cluster_name;
      stored != command.settings.cluster_name && !current->active.empty())
    log(Level::error, "ctld.cluster_renamed",
        {{"from", stored}, {"to", command.settings.cluster_name}, {"running_jobs", current->active.size()}});
  command.settings.digest = configuration_digest(command, current->format);
  command.settings.records_recent_use = own.request_advice;
  command.keep_updates = keeps != Keeps::none;
  command.audit_limits = state::audit::Limits{own.audit_retention_s, own.audit_max_size_mib};
  if (keeps == Keeps::all) keep_changes_of_scontrol(command, *current);
  std::uint16_t flags = loaded.config->reconfig_flags;
  if (keeps == Keeps::partitions) flags |= conf::kKeepPartInfo;
  if (keeps == Keeps::states && keeps_updates_) flags |= conf::kKeepPartInfo | conf::kKeepPowerSaveSettings;
  if (!current->partitions.empty()) keep_partitions(command, flags, *current);
  return command;
}

io::Task<state::ChangeConfigFiles> Reconfiguration::next_version(model::ConfigFiles files, Request request) {
  const state::ConfigHistory history = c_.replica.configuration();
  state::ChangeConfigFiles change{
      .base = request.base.value_or(history.number()), .version = std::nullopt, .outdated = history.outdated};
  if (history.in_force() && history.in_force()->files.texts == files.texts) co_return change;
  std::map<std::string, std::optional<model::FileDigests>> disks;
  if (!c_.replica.snapshot()->settings.cluster_name.empty()) {  // a new cluster replaces nothing
    const HostFiles::Reports reports = co_await files_.survey(false);
    for (const auto& [controller, report] : reports)
      disks[controller] = report ? std::optional(report->digests) : std::nullopt;
  }
  change.outdated = history.outdated_by(files, disks);
  co_await look_up_name(c_, request.origin);
  const state::audit::Origin& origin = request.origin;
  change.version.emplace();
  change.version->user = origin.user.empty() && origin.uid != kNoVal32 ? std::to_string(origin.uid) : origin.user;
  change.version->act = request.act;
  change.version->controller = c_.member_name;
  change.version->files = std::move(files);
  co_return change;
}

Reconfiguration::Step Reconfiguration::commit(LoadedConfig loaded, Request request) {
  const bool is_new = c_.replica.snapshot()->settings.cluster_name.empty();
  std::optional<state::ChangeConfigFiles> change;
  if (has_versions()) change = co_await next_version(loaded.texts, request);
  Result<state::Configure> configure = command_for(loaded, request.keeps);
  if (!configure) co_return fail(configure.error());
  // Apply goes on after an error, so a trial decides. What scontrol has left of a partition is no reason to refuse.
  if (request.keeps != Keeps::all) {
    auto trying = io::on_slow_worker(c_.loop, [&configure, state = c_.replica.snapshot()] {
      state::ClusterState copy = *state;
      return state::apply(copy, {.now = copy.now, .command = *configure});
    });
    const state::Reply tried = co_await trying;
    if (tried.code != Errc::success) co_return fail(tried.code, "{}", tried.text);
  }
  const std::uint32_t new_version = change && change->version ? change->base + 1 : 0;
  configure->files = std::move(change);
  state::Command command = std::move(*configure);
  if (!is_new && request.keeps != Keeps::all)
    command.audit_request = audit_of_reconfiguration(c_, *loaded.config, loaded.texts, request.origin, new_version);
  FLURM_AWAIT(const state::Reply reply, c_.replica.propose(std::move(command)));
  if (reply.code == Errc::outdated || (reply.code != Errc::success && request.keeps != Keeps::all))
    co_return fail(reply.code, "{}", reply.text);
  if (new_version != 0) log(Level::info, "ctld.version", {{"version", new_version}, {"act", request.act}});
  if (has_versions())
    in_force_.follow();
  else
    in_force_.use(loaded);
  co_return Result<void>{};
}

/// Before the state has versions, each controller uses its own files.
io::Task<Result<std::string>> Reconfiguration::reread_for_another() {
  if (c_.replica.configuration().in_force()) co_return "";
  Result<LoadedConfig> loaded = co_await files_.read(c_.texts->clients_release);
  Result<void> checked = loaded ? Result<void>{} : fail(loaded.error());
  if (checked) checked = co_await vet(*loaded);
  if (!checked) {
    log(Level::error, "ctld.reconfigure_failed", {{"error", checked.error().text}});
    co_return fail(checked.error());
  }
  if (!c_.replica.configuration().in_force()) in_force_.use(*loaded);
  co_return "";
}

io::Task<> Reconfiguration::tell_to_reread(cluster::Member member) {
  constexpr std::uint64_t kRereadMs = 10'000;
  const Result<std::string> told = co_await link_->call(member.id, cluster::CallKind::reread, "", kRereadMs);
  if (!told)
    log(Level::warn, "ctld.reconfigure_not_heard", {{"controller", member.name}, {"error", told.error().text}});
}

}  // namespace flurm::ctld
