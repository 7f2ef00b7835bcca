// base/build_features.cpp — see build_features.hpp.
#include "base/build_features.hpp"

#include <utility>

namespace flurm {
namespace {

struct FeatureInfo {
  bool enabled;
  const char* name;
  const char* option;
};

FeatureInfo feature_info(BuildFeature feature) {
  switch (feature) {
    case BuildFeature::ipmi:
      return {FLURM_WITH_IPMI != 0, "FreeIPMI", "IPMI"};
    case BuildFeature::hdf5:
      return {FLURM_WITH_HDF5 != 0, "HDF5", "HDF5"};
    case BuildFeature::kafka:
      return {FLURM_WITH_KAFKA != 0, "Kafka", "KAFKA"};
    case BuildFeature::lua:
      return {FLURM_WITH_LUA != 0, "Lua", "LUA"};
    case BuildFeature::lua51:
      return {FLURM_WITH_LUA != 0 && FLURM_WITH_LUA51 != 0, "Lua 5.1", "LUA51"};
    case BuildFeature::pmix:
      return {FLURM_WITH_PMIX != 0, "PMIx", "PMIX"};
    case BuildFeature::pam:
      return {FLURM_WITH_PAM != 0, "PAM", "PAM"};
    case BuildFeature::sql_servers:
      return {FLURM_WITH_SQL_SERVERS != 0, "MariaDB, MySQL and PostgreSQL", "SQL_SERVERS"};
  }
  std::unreachable();
}

}  // namespace

bool is_built_with(BuildFeature feature) { return feature_info(feature).enabled; }

std::string missing_feature_message(BuildFeature feature) {
  const FeatureInfo info = feature_info(feature);
  return std::string("FLURM was built without ") + info.name + " support; rebuild it with -DFLURM_WITH_" + info.option +
         "=ON";
}

}  // namespace flurm
