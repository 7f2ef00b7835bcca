// devices/ipmi.cpp — acct_gather_energy/ipmi: the node's power from its own BMC, through FreeIPMI.
#include "devices/driver.hpp"

#if FLURM_WITH_IPMI
#include <freeipmi/freeipmi.h>
#include <ipmi_monitoring.h>

#include "conf/ipmi_conf.hpp"

namespace flurm::devices {
namespace {

class Ipmi final : public Driver {
 public:
  explicit Ipmi(const exec::DeviceRequest& request)
      : sensors_(request.sensors), cache_directory_(request.file.substr(0, request.file.rfind('/'))) {}
  ~Ipmi() override {
    if (monitoring_ != nullptr) ipmi_monitoring_ctx_destroy(monitoring_);
    if (dcmi_ != nullptr) ipmi_ctx_destroy(dcmi_);
  }

  Result<void> open() override {
    if (int error = 0; ipmi_monitoring_init(0, &error) < 0)
      return fail(Errc::io, "FreeIPMI: {}", ipmi_monitoring_ctx_strerror(error));
    monitoring_ = ipmi_monitoring_ctx_create();
    if (monitoring_ == nullptr || ipmi_monitoring_ctx_sdr_cache_directory(monitoring_, cache_directory_.c_str()) < 0)
      return fail(Errc::io, "FreeIPMI: {}", ipmi_monitoring_ctx_errormsg(monitoring_));
    if (!sensors_.empty()) return {};
    FLURM_TRY_VOID(read_sensor(nullptr));
    sensors_ = {static_cast<std::uint32_t>(ipmi_monitoring_sensor_read_record_id(monitoring_))};
    return {};
  }

  Result<exec::DeviceReadings> read() override {
    exec::DeviceReading node{.name = "Node", .has_energy = true};
    for (std::uint32_t sensor : sensors_) {
      FLURM_TRY(const double watts, sensor >= conf::kDcmiSensor ? read_dcmi(sensor) : read_sensor(&sensor));
      if (watts > 0) node.power_mw += static_cast<std::uint64_t>(watts * 1000);
    }
    return exec::DeviceReadings{.devices = {node}};
  }

 private:
  /// Null: the first that has a reading in watts, at which the library's iterator then stays.
  Result<double> read_sensor(unsigned* record) {
    ipmi_monitoring_ipmi_config config{};
    config.driver_type = config.protocol_version = config.privilege_level = config.authentication_type = -1;
    const int count = ipmi_monitoring_sensor_readings_by_record_id(monitoring_, nullptr, &config, 0, record,
                                                                   record != nullptr ? 1 : 0, nullptr, nullptr);
    if (count < 0) return fail(Errc::io, "FreeIPMI: {}", ipmi_monitoring_ctx_errormsg(monitoring_));
    for (int i = 0; i < count; ++i, ipmi_monitoring_sensor_iterator_next(monitoring_)) {
      if (ipmi_monitoring_sensor_read_sensor_units(monitoring_) != IPMI_MONITORING_SENSOR_UNITS_WATTS ||
          ipmi_monitoring_sensor_read_sensor_reading_type(monitoring_) != IPMI_MONITORING_SENSOR_READING_TYPE_DOUBLE)
        continue;
      if (const void* value = ipmi_monitoring_sensor_read_sensor_reading(monitoring_))
        return *static_cast<const double*>(value);
    }
    if (record != nullptr) return fail(Errc::io, "IPMI sensor {} has no reading in watts", *record);
    return fail(Errc::io, "no IPMI sensor has a reading in watts; try EnergyIPMIPowerSensors=Node=DCMI");
  }

  Result<double> read_dcmi(std::uint32_t sensor) {
    if (dcmi_ == nullptr) {
      dcmi_ = ipmi_ctx_create();
      if (ipmi_ctx_find_inband(dcmi_, nullptr, 0, 0, 0, nullptr, 0, IPMI_FLAGS_DEFAULT) <= 0)
        return fail(Errc::io, "FreeIPMI finds no BMC");
    }
    const std::uint8_t mode = sensor == conf::kDcmiSensor
                                  ? IPMI_DCMI_POWER_READING_MODE_SYSTEM_POWER_STATISTICS
                                  : IPMI_DCMI_POWER_READING_MODE_ENHANCED_SYSTEM_POWER_STATISTICS;
    const std::unique_ptr<fiid_obj, void (*)(fiid_obj_t)> response(fiid_obj_create(tmpl_cmd_dcmi_get_power_reading_rs),
                                                                   fiid_obj_destroy);
    std::uint64_t watts = 0;
    if (ipmi_cmd_dcmi_get_power_reading(dcmi_, mode, 0, response.get()) < 0 ||
        fiid_obj_get(response.get(), "current_power", &watts) <= 0)
      return fail(Errc::io, "DCMI power reading: {}", ipmi_ctx_errormsg(dcmi_));
    return static_cast<double>(watts);
  }

  std::vector<std::uint32_t> sensors_;
  std::string cache_directory_;
  ipmi_monitoring_ctx_t monitoring_ = nullptr;
  ipmi_ctx_t dcmi_ = nullptr;
};

}  // namespace

std::unique_ptr<Driver> make_ipmi(const exec::DeviceRequest& request) { return std::make_unique<Ipmi>(request); }

}  // namespace flurm::devices
#else
std::unique_ptr<flurm::devices::Driver> flurm::devices::make_ipmi(const exec::DeviceRequest&) { return nullptr; }
#endif
