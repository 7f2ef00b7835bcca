/* For LD_PRELOAD: replaces the functions of FreeIPMI that would reach a BMC.
 * Sensor 1 is a temperature; 2 and 3 measure watts. DCMI gives watts101, or in enhanced mode watts102.
 * The first call takes "slow" seconds to fetch the list of sensors, and an interrupted one leaves nothing. */
#include <freeipmi/freeipmi.h>
#include <ipmi_monitoring.h>

#include "fake_device.h"

#pragma weak fiid_obj_set

static int record;

int ipmi_monitoring_sensor_readings_by_record_id(ipmi_monitoring_ctx_t c, const char* host,
                                                 struct ipmi_monitoring_ipmi_config* config, unsigned flags,
                                                 unsigned* ids, unsigned count, Ipmi_Monitoring_Callback callback,
                                                 void* data) {
  hang_on_request();
  if (!get("cached", 0)) sleep(get("slow", 0)), put("cached", 0, 1);
  record = ids ? ids[0] : 1;
  return host || record > 3 ? -1 : ids ? 1 : 3;
}
int ipmi_monitoring_sensor_iterator_next(ipmi_monitoring_ctx_t c) { return ++record <= 3; }
int ipmi_monitoring_sensor_read_record_id(ipmi_monitoring_ctx_t c) { return record; }
int ipmi_monitoring_sensor_read_sensor_units(ipmi_monitoring_ctx_t c) {
  return record == 1 ? IPMI_MONITORING_SENSOR_UNITS_CELSIUS : IPMI_MONITORING_SENSOR_UNITS_WATTS;
}
int ipmi_monitoring_sensor_read_sensor_reading_type(ipmi_monitoring_ctx_t c) {
  return IPMI_MONITORING_SENSOR_READING_TYPE_DOUBLE;
}
void* ipmi_monitoring_sensor_read_sensor_reading(ipmi_monitoring_ctx_t c) {
  static double value;
  value = get("watts", record);
  return &value;
}

int ipmi_ctx_find_inband(ipmi_ctx_t ctx, ipmi_driver_type_t* type, int no_probe, uint16_t address, uint8_t spacing,
                         const char* device, unsigned workarounds, unsigned flags) {
  return 1;
}
int ipmi_cmd_dcmi_get_power_reading(ipmi_ctx_t ctx, uint8_t mode, uint8_t attributes, fiid_obj_t response) {
  return fiid_obj_set(response, "current_power", get("watts", 100 + mode));
}
