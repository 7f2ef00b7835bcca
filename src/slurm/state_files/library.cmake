# The files of slurmctld's StateSaveLocation as values, releases 22.05 to 26.05.
flurm_library(NAME state_files PURE SELDOM DEPS base codec wire)
if(TARGET state_files_test)
  set(samples ${CMAKE_SOURCE_DIR}/tests/data/slurm-state/samples.tar.xz)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${samples})
  file(ARCHIVE_EXTRACT INPUT ${samples} DESTINATION ${CMAKE_BINARY_DIR}/slurm-state)
  target_compile_definitions(state_files_test PRIVATE FLURM_SAMPLES="${CMAKE_BINARY_DIR}/slurm-state")
endif()
