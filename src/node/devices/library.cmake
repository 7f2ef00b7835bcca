# flurmdev: detects GPUs, reads their use and energy and that of the BMC, and sets clock frequencies.
set(devices_ipmi)
if(FLURM_WITH_IPMI)
  set(devices_ipmi PkgConfig::IPMIMONITORING PkgConfig::FREEIPMI)
endif()
flurm_library(NAME devices SELDOM DEPS base codec exec conf EXTERNAL ${CMAKE_DL_LIBS} ${devices_ipmi})
flurm_feature_source(ipmi.cpp IPMI)
