# The PMIx server of one node's tasks: OpenPMIx towards them, letters to the other nodes' servers through the supervisor.
if(NOT FLURM_WITH_PMIX)
  return()
endif()
if(CMAKE_SKIP_RPATH)  # pmix.pc adds one of its own
  set_property(TARGET PkgConfig::PMIX PROPERTY INTERFACE_LINK_OPTIONS)
endif()
flurm_library(NAME pmix SELDOM DEPS base codec exec EXTERNAL PkgConfig::PMIX PkgConfig::HWLOC)
