# Optional features. One that is enabled needs its library: a build never loses a feature because a package was missing.
option(FLURM_WITH_CHARTS "Charts in the web UI (dygraphs)" ON)
option(FLURM_WITH_HDF5 "AcctGatherProfileType=acct_gather_profile/hdf5 (libhdf5)" ON)
option(FLURM_WITH_KAFKA "JobCompType=jobcomp/kafka (librdkafka)" ON)
option(FLURM_WITH_LUA "job_submit.lua and burst_buffer.lua (Lua 5.3 or 5.4)" ON)
option(FLURM_WITH_IPMI "AcctGatherEnergyType=acct_gather_energy/ipmi (FreeIPMI)" ON)
option(FLURM_WITH_LUA51 "JobSubmitLuaVersion=5.1, if FLURM_WITH_LUA is on (Lua 5.1)" ON)
option(FLURM_WITH_PMIX "srun --mpi=pmix (OpenPMIx)" ON)
option(FLURM_WITH_PAM "UsePAM (Linux-PAM)" ON)
option(FLURM_WITH_SQL_SERVERS "Accounting in MariaDB, MySQL or PostgreSQL (SOCI)" ON)

# Defines FLURM_WITH_<feature> as 0 or 1 for one source file, so that changing an option recompiles little.
function(flurm_feature_source source)
  flurm_compile_alone(${source})
  foreach(feature IN LISTS ARGN)
    set_property(SOURCE ${CMAKE_CURRENT_LIST_DIR}/${source} APPEND
      PROPERTY COMPILE_DEFINITIONS FLURM_WITH_${feature}=$<BOOL:${FLURM_WITH_${feature}}>)
  endforeach()
endfunction()
