// ctld/config_orders.cpp — see config_orders.hpp.
#include "ctld/config_orders.hpp"

#include "conf/restart_settings.hpp"
#include "config_loader/transfer.hpp"
#include "http_api/config_versions.hpp"
#include "io/await.hpp"

namespace flurm::ctld {
namespace {

/// Without the argument `version`, the one in force.
Result<model::ConfigFiles> stored_files(const state::ConfigHistory& history, const Arguments& arguments) {
  if (!history.in_force()) return fail(Errc::not_supported, api::kNoConfigVersions);
  std::uint64_t number = history.number();
  if (arguments.has("version")) {
    FLURM_TRY(number, arguments.number("version", kNoVal32));
  }
  if (auto files = history.files_of(static_cast<std::uint32_t>(number))) return std::move(*files);
  return fail(Errc::einval, "there is no version {} of the configuration; versions {} to {} are kept", number,
              history.versions.front()->number, history.number());
}

io::Task<Result<void>> catch_up(Core& core) {
  constexpr std::uint64_t kFenceMs = 3000;
  co_return co_await core.replica().leader_proxy().fence(io::Deadline::in_ms(kFenceMs));
}

/// The files of the arguments `files` or `version`, as this controller would put them into force.
io::Task<Result<LoadedConfig>> checked_files(Core& core, Arguments arguments) {
  FLURM_AWAIT_VOID(catch_up(core));
  Result<model::ConfigFiles> files = arguments.has("files") ? site::unpack_files(arguments.text("files"))
                                                            : stored_files(core.replica().configuration(), arguments);
  if (!files) co_return fail(Errc::einval, "{}", files.error().text);
  co_return co_await core.reconfiguration().check(std::move(*files));
}

std::string restart_advice(Core& core, const conf::Config& next) {
  std::string advice;
  const std::string controllers = core.config_in_force().waiting_settings(next, core.host_files().latest());
  if (!controllers.empty()) advice += fmt::format(" Restart the controllers to apply {}.", controllers);
  const std::string nodes =
      conf::settings_needing_restart(core.config_in_force().as_written(), next, conf::Reader::node);
  if (!nodes.empty()) advice += fmt::format(" Restart the node daemons to apply {}.", nodes);
  return advice;
}

io::Task<http::Response> send_files(Core& core, Arguments arguments) {
  const Result<void> current = co_await catch_up(core);
  if (!current) co_return control_failed(current.error());
  const state::ConfigHistory& history = core.replica().configuration();
  const Result<model::ConfigFiles> files = stored_files(history, arguments);
  if (!files) co_return control_failed(files.error());
  co_return control_done("", {{"in_force", std::to_string(history.number())}, {"files", site::pack_files(*files)}});
}

io::Task<http::Response> check_files(Core& core, Arguments arguments) {
  const Result<LoadedConfig> loaded = co_await checked_files(core, std::move(arguments));
  if (!loaded) co_return control_failed(400, loaded.error().text);
  co_return control_done("", {{"files", site::pack_files(loaded->texts)}});
}

io::Task<http::Response> apply_files(Core& core, Audit audit, Arguments arguments) {
  const Result<std::uint64_t> base = arguments.number("base", kNoVal32);
  if (!base) co_return control_failed(base.error());
  Result<LoadedConfig> loaded = co_await checked_files(core, arguments);
  if (!loaded) co_return control_failed(400, loaded.error().text);
  const std::string advice = restart_advice(core, *loaded->config);
  Reconfiguration::Request request{.origin = take_origin(audit),
                                   .act = arguments.has("files") ? "apply" : "rollback to " + arguments.text("version"),
                                   .base = static_cast<std::uint32_t>(*base)};
  const Result<void> done = co_await core.reconfiguration().apply(std::move(*loaded), std::move(request));
  if (!done)
    co_return done.error().code == Errc::outdated ? control_failed(409, done.error().text + "; nothing was changed")
                                                  : control_failed(done.error());
  co_await core.announce_reconfiguration();
  const std::string version = std::to_string(core.replica().configuration().number());
  co_return control_done(fmt::format("Version {} is in force.{}", version, advice), {{"version", version}});
}

}  // namespace

void add_config_orders(Control& control, Core& core) {
  control.on("/api/config/files", [&core](std::uint32_t, Arguments a) { return send_files(core, std::move(a)); });
  control.on("/api/config/check", [&core](std::uint32_t, Arguments a) { return check_files(core, std::move(a)); });
  control.on_audited("/api/config/apply",
                     [&core](Audit audit, Arguments a) { return apply_files(core, std::move(audit), std::move(a)); });
}

}  // namespace flurm::ctld
