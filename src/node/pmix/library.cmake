# The PMIx server of one node's tasks: OpenPMIx towards them, letters to the other nodes' servers through the supervisor.
if(NOT FLURM_WITH_PMIX)
  return()
endif()
pkg_check_modules(pmix IMPORTED_TARGET pmix)
flurm_feature_needs(PMIX OpenPMIx pmix_FOUND)
if(CMAKE_SKIP_RPATH)  # pmix.pc adds one of its own
  set_property(TARGET PkgConfig::pmix PROPERTY INTERFACE_LINK_OPTIONS)
endif()
pkg_check_modules(HWLOC REQUIRED IMPORTED_TARGET hwloc)
flurm_library(NAME pmix SELDOM DEPS base codec exec EXTERNAL PkgConfig::pmix PkgConfig::HWLOC)
