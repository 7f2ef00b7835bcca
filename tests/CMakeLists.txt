# Tests that need more than one library. tests/suite.txt has their areas, tiers and variants.
add_subdirectory(interop/libslurm)

set(python ${Python3_EXECUTABLE})
set(tools ${CMAKE_SOURCE_DIR}/tools)

flurm_test(NAME shape KIND shape COMMAND ${python} ${tools}/tidy.py ${CMAKE_SOURCE_DIR})
flurm_test(NAME shape_selftest KIND shape COMMAND ${python} ${tools}/tidy.py --self-test)
flurm_test(NAME layering KIND shape COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/tooling/test_layering.py)
flurm_test(NAME links KIND shape COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/tooling/test_links.py)
flurm_test(NAME changelog_verdicts KIND shape
  COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/tooling/test_changelog_verdicts.py)
flurm_test(NAME log_events KIND shape COMMAND ${python} ${tools}/log_events.py)
set(lint ${python} ${tools}/lint.py ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR}/lint)
flurm_test(NAME new_files KIND shape COMMAND ${lint} --changed)
flurm_test(NAME new_files_all KIND shape COMMAND ${lint})
flurm_test(NAME headers KIND shape
  COMMAND ${CMAKE_COMMAND} --build ${CMAKE_BINARY_DIR} --target all_verify_interface_header_sets)
flurm_test(NAME dev_build KIND preset COMMAND ${tools}/build --preset dev)
flurm_test(NAME install_packages KIND unit COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/tooling/test_install_packages.py)
flurm_test(NAME configure KIND shape COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/tooling/test_configure.py)
flurm_test(NAME unit_modes KIND unit COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/tooling/test_unit_modes.py)
foreach(preset asan tsan)
  flurm_test(NAME sanitize_${preset} KIND preset COMMAND ${tools}/test-preset ${preset})
endforeach()

# Each library links with only what it says it needs. Built by `ninja link_tests` and with everything else.
get_property(link_tests GLOBAL PROPERTY flurm_link_tests)
add_custom_target(link_tests ALL DEPENDS ${link_tests})

# End-to-end tests with Slurm's clients: one for each row of the table that names a file.
set(directory ${CMAKE_CURRENT_SOURCE_DIR}/e2e)
file(GLOB unlisted CONFIGURE_DEPENDS RELATIVE ${directory} ${directory}/*/test_*.py)
foreach(row IN LISTS flurm_suite)
  if(row MATCHES "^(test_(.+)\\.py)(:.+)?$")
    list(GET flurm_suite_${row} 0 area)
    set(file ${area}/${CMAKE_MATCH_1})
    string(REPLACE : _ name real_clients_${CMAKE_MATCH_2}${CMAKE_MATCH_3})
    if(NOT EXISTS ${directory}/${file})
      message(FATAL_ERROR "tests/suite.txt lists ${file}, which is not in tests/e2e")
    endif()
    list(REMOVE_ITEM unlisted ${file})
    flurm_test(NAME ${name} ROW ${row} KIND real-clients COMMAND ${python} ${directory}/${file})
    if("${flurm_suite_${row}}" MATCHES "FLURM_(REAL|STORE)=")
      set_property(TEST ${name} APPEND PROPERTY LABELS interop)
    endif()
  endif()
endforeach()
if(unlisted)
  message(FATAL_ERROR "These files of tests/e2e have no row in tests/suite.txt: ${unlisted}")
endif()

# Histories of a simulated cluster (docs/develop/testing.md). In a sanitized build each takes many times as long.
if(FLURM_SANITIZE)
  flurm_test(NAME simulation KIND simulation COMMAND flurm-sim --seeds 100)
else()
  flurm_test(NAME simulation KIND simulation COMMAND flurm-sim --seeds 400)
  flurm_test(NAME simulation_more_seeds KIND simulation COMMAND flurm-sim --seeds 1600 --from 401)
  flurm_test(NAME simulation_lost_quorum KIND simulation COMMAND flurm-sim --seed 10092)
  flurm_test(NAME simulation_outages KIND simulation COMMAND flurm-sim --outages --seeds 24)
  flurm_test(NAME simulation_outages_more_seeds KIND simulation COMMAND flurm-sim --outages --seeds 4976 --from 25)
  flurm_test(NAME simulation_federation KIND simulation COMMAND flurm-sim --federation --seeds 100)
  flurm_test(NAME simulation_federation_more_seeds KIND simulation COMMAND flurm-sim --federation --seeds 4900 --from 101)
endif()

# The comparison with Slurm runs; what it measures in these seconds means nothing.
set(bench ${CMAKE_SOURCE_DIR}/bench)
flurm_test(NAME bench_smoke KIND bench-smoke COMMAND ${bench}/vs-slurm --smoke)
flurm_test(NAME bench_smoke_traces KIND bench-smoke COMMAND ${bench}/traces ${CMAKE_SOURCE_DIR}/fuzz/samples/jobs/swf 2 --forecasts 1)

# Debian's slurmctld over our nodes. It starts jobs as their users, so only root can run it.
execute_process(COMMAND id -u OUTPUT_VARIABLE uid OUTPUT_STRIP_TRAILING_WHITESPACE)
if(uid STREQUAL "0")
  file(GLOB peer_tests CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/interop/slurmctld/test_*.py)
  foreach(file IN LISTS peer_tests)
    get_filename_component(name ${file} NAME_WE)
    string(REPLACE test_ real_peer_ name ${name})
    flurm_test(NAME ${name} KIND interop COMMAND ${python} ${file})
  endforeach()
endif()

# Benchmarks that need root run, too: those of accounting start MariaDB as its user.
if(uid STREQUAL "0" AND EXISTS /usr/sbin/mariadbd AND EXISTS /usr/sbin/slurmctld)
  flurm_test(NAME bench_smoke_accounting KIND bench-smoke COMMAND ${bench}/accounting --smoke --only mysql)
  flurm_test(NAME bench_smoke_associations KIND bench-smoke COMMAND ${bench}/associations --users 10 --only ours)
  flurm_test(NAME bench_smoke_arrays KIND bench-smoke COMMAND ${bench}/arrays --tasks 200)
  flurm_test(NAME bench_smoke_commands KIND bench-smoke COMMAND ${bench}/commands --scale 2 --only-flurm)
  flurm_test(NAME bench_smoke_wide KIND bench-smoke COMMAND ${bench}/wide --nodes 20 --runs 1 --megabytes 9)
  flurm_test(NAME bench_smoke_federation KIND bench-smoke COMMAND ${bench}/federation --smoke)
  flurm_test(NAME bench_smoke_recovery KIND bench-smoke COMMAND ${bench}/recovery --runs 1 --only-flurm)
  flurm_test(NAME bench_smoke_many_steps KIND bench-smoke COMMAND ${bench}/many-steps --nodes 4 --only ours)
endif()

# Reports of any time for the tests of accounting.
add_executable(feed harness/programs/feed.cpp)
target_link_libraries(feed PRIVATE flurm_rpc)
set_target_properties(feed PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)

# A controller with planted bugs, for test_crash_loops.py. The linker redirects the calls between libraries.
add_executable(flurmctld-crashing ${CMAKE_SOURCE_DIR}/src/programs/flurmctld.cpp harness/programs/planted_crashes.cpp)
target_link_libraries(flurmctld-crashing PRIVATE flurm_ctld flurm_version)
flurm_wrap(flurmctld-crashing harness/programs/planted_crashes.cpp APPLY ${flurm_apply_symbol})
flurm_wrap(flurmctld-crashing harness/programs/planted_crashes.cpp LICENSES
  _ZN5flurm5model20license_alternativesESt17basic_string_viewIcSt11char_traitsIcEE)
set_target_properties(flurmctld-crashing PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)

# Programs that end-to-end tests start.
add_executable(planted_fault EXCLUDE_FROM_ALL harness/programs/planted_fault.cpp)
set_target_properties(planted_fault PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
add_dependencies(asan_tests feed flurmctld-next planted_fault)
add_dependencies(tsan_tests feed planted_fault)
if(FLURM_SANITIZE)
  flurm_test(NAME sanitizer_reports KIND harness
    COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/tooling/test_sanitizer_reports.py ${FLURM_SANITIZE} ${CMAKE_BINARY_DIR})
endif()

# The programs that read configuration files, able to ignore one setting (mutation/drop_settings.py).
add_library(dropped_setting OBJECT harness/programs/dropped_setting.cpp)
target_link_libraries(dropped_setting PRIVATE flurm_conf)
target_compile_options(dropped_setting PRIVATE ${FLURM_LESS_OPTIMIZED})
add_custom_target(dropping_programs ALL)
foreach(program flurm flurmctld flurmnd flurmdbd)
  add_executable(dropping_${program} ${CMAKE_SOURCE_DIR}/src/programs/${program}.cpp)
  get_target_property(libraries ${program} LINK_LIBRARIES)
  target_link_libraries(dropping_${program} PRIVATE dropped_setting ${libraries})
  target_compile_options(dropping_${program} PRIVATE ${FLURM_LESS_OPTIMIZED})
  set_target_properties(dropping_${program} PROPERTIES OUTPUT_NAME ${program}
    RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/dropping)
  add_dependencies(dropping_programs dropping_${program})
endforeach()
foreach(test conf_test translate_test)
  target_link_libraries(${test} PRIVATE dropped_setting)
endforeach()
flurm_test(NAME dropped_settings KIND mutation COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/mutation/drop_settings.py
  --sample 20)
