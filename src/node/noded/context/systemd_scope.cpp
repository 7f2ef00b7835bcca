// noded/context/systemd_scope.cpp — see systemd_scope.hpp, and StartTransientUnit in org.freedesktop.systemd1(5).
#include "noded/context/systemd_scope.hpp"

#include <systemd/sd-bus.h>
#include <systemd/sd-daemon.h>

#include <cstring>
#include <memory>

#include "exec/fd.hpp"

namespace flurm::noded {
namespace {

constexpr std::uint64_t kBusTimeoutUs = 5'000'000;

using Bus = std::unique_ptr<sd_bus, decltype(&sd_bus_flush_close_unref)>;
using BusMessage = std::unique_ptr<sd_bus_message, decltype(&sd_bus_message_unref)>;

Result<void> bus_result(int rc) {
  if (rc < 0) return fail(Errc::node_setup_environment, "D-Bus: {}", std::strerror(-rc));
  return {};
}

/// Minimal node images have no D-Bus daemon; root reaches systemd on its own socket there.
Result<Bus> connect_to_systemd() {
  sd_bus* opened = nullptr;
  if (sd_bus_open_system(&opened) >= 0) return Bus(opened, sd_bus_flush_close_unref);
  FLURM_TRY_VOID(bus_result(sd_bus_new(&opened)));
  Bus bus(opened, sd_bus_flush_close_unref);
  FLURM_TRY_VOID(bus_result(sd_bus_set_address(opened, "unix:path=/run/systemd/private")));
  FLURM_TRY_VOID(bus_result(sd_bus_start(opened)));
  return bus;
}

Result<void> append_scope(sd_bus_message* message, const ScopeRequest& request) {
  const auto property = [&](const char* name, const char* type, auto... values) {
    return bus_result(sd_bus_message_append(message, "(sv)", name, type, values...));
  };
  FLURM_TRY_VOID(bus_result(sd_bus_message_append(message, "ss", request.name.c_str(), "fail")));
  FLURM_TRY_VOID(bus_result(sd_bus_message_open_container(message, 'a', "(sv)")));
  FLURM_TRY_VOID(property("Description", "s", "FLURM jobs"));
  FLURM_TRY_VOID(property("Slice", "s", request.slice.c_str()));
  FLURM_TRY_VOID(property("PIDs", "au", 1, static_cast<std::uint32_t>(request.pid)));
  FLURM_TRY_VOID(property("Delegate", "b", 1));
  FLURM_TRY_VOID(property("TasksMax", "t", ~std::uint64_t{0}));
  FLURM_TRY_VOID(property("CollectMode", "s", "inactive-or-failed"));  // a failed scope would block its name
  FLURM_TRY_VOID(property("TimeoutStopUSec", "t", request.stop_timeout_s * 1'000'000));
  // Units stop in reverse order: jobs terminate while they still have their file systems.
  FLURM_TRY_VOID(property("After", "as", 3, "local-fs.target", "remote-fs.target", "network.target"));
  if (!request.daemon_unit.empty()) FLURM_TRY_VOID(property("Before", "as", 1, request.daemon_unit.c_str()));
  FLURM_TRY_VOID(bus_result(sd_bus_message_close_container(message)));
  return bus_result(sd_bus_message_append(message, "a(sa(sv))", 0));
}

}  // namespace

bool host_runs_systemd() { return sd_booted() > 0; }

Result<void> start_scope(const ScopeRequest& request) {
  FLURM_TRY(const Bus bus, connect_to_systemd());
  sd_bus_message* call = nullptr;
  FLURM_TRY_VOID(bus_result(sd_bus_message_new_method_call(bus.get(), &call, "org.freedesktop.systemd1",
                                                           "/org/freedesktop/systemd1",
                                                           "org.freedesktop.systemd1.Manager", "StartTransientUnit")));
  const BusMessage owned(call, sd_bus_message_unref);
  FLURM_TRY_VOID(append_scope(call, request));
  sd_bus_error error{};
  Result<void> result = bus_result(sd_bus_call(bus.get(), call, kBusTimeoutUs, &error, nullptr));
  if (error.message != nullptr) result = fail(Errc::node_setup_environment, "{}", error.message);
  sd_bus_error_free(&error);
  return result;
}

std::string slice_cgroup(const std::string& slice) {
  std::string path;
  for (std::size_t dash = slice.find('-'); dash != std::string::npos; dash = slice.find('-', dash + 1))
    path += slice.substr(0, dash) + ".slice/";
  return path + slice;
}

std::string systemd_cgroup_of(const std::string& process) {
  const std::string lines = "\n" + exec::read_small_file("/proc/" + process + "/cgroup");
  for (const std::string_view hierarchy : {"\n0::", ":name=systemd:"}) {
    const std::size_t line = lines.find(hierarchy);
    if (line == std::string::npos) continue;
    const std::size_t start = line + hierarchy.size();
    std::string path = lines.substr(start, lines.find('\n', start) - start);
    if (path != "/") return path;
  }
  return "/";
}

}  // namespace flurm::noded
