# Tests that need more than one room: the shape of the tree, and the daemons driven by Slurm's own clients.
add_subdirectory(interop)

find_package(Python3 REQUIRED COMPONENTS Interpreter)

add_test(NAME shape COMMAND ${Python3_EXECUTABLE} ${CMAKE_SOURCE_DIR}/tools/tidy.py ${CMAKE_SOURCE_DIR})
add_test(NAME shape_selftest COMMAND ${Python3_EXECUTABLE} ${CMAKE_SOURCE_DIR}/tools/tidy.py --self-test)
add_test(NAME new_files COMMAND ${Python3_EXECUTABLE} ${CMAKE_SOURCE_DIR}/tools/lint.py ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR}/lint)
set_tests_properties(shape shape_selftest new_files PROPERTIES LABELS shape)
add_test(NAME install_packages COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_install_packages.py)
set_tests_properties(install_packages PROPERTIES LABELS unit)
set_tests_properties(new_files PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 3000)

# Each library links with only what it says it needs. Built by `ninja link_tests` and with everything else.
get_property(link_tests GLOBAL PROPERTY flurm_link_tests)
add_custom_target(link_tests ALL DEPENDS ${link_tests})

# One ctest per file; each starts clusters of its own with `flurm local`. The longest takes two minutes and a half where
# nothing else runs: the limit ends what hangs, not what is slow.
set(patience 600)
file(GLOB client_tests CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/real-clients/test_*.py)
foreach(file IN LISTS client_tests)
  get_filename_component(name ${file} NAME_WE)
  string(REPLACE test_ real_clients_ name ${name})
  add_test(NAME ${name} COMMAND ${Python3_EXECUTABLE} ${file})
  set_tests_properties(${name} PROPERTIES LABELS real-clients TIMEOUT ${patience}
    ENVIRONMENT "FLURM_BIN=${CMAKE_BINARY_DIR}/bin;PYTHONDONTWRITEBYTECODE=1")
endforeach()

# Clients of release 24.11 come from a folder with Debian 13, which root can make where a mirror answers.
set_tests_properties(real_clients_release_24_11 real_clients_sacctmgr_24_11 real_clients_clusters_option real_clients_configless real_clients_auth_slurm PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 900)

# The same with clients of 26.05, from a folder with Debian's sid. Metrics are asked for by a key that only these know.
foreach(test release_24_11 clusters_option web_pages tokens)
  string(REPLACE _24_11 "" name real_clients_${test}_26_05)
  add_test(NAME ${name} COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/real-clients/test_${test}.py)
  set_tests_properties(${name} PROPERTIES LABELS real-clients SKIP_RETURN_CODE 77 TIMEOUT 900
    ENVIRONMENT "FLURM_BIN=${CMAKE_BINARY_DIR}/bin;FLURM_CLIENTS=26.05;PYTHONDONTWRITEBYTECODE=1")
endforeach()
set_tests_properties(real_clients_web_pages PROPERTIES DISABLED TRUE)
add_test(NAME real_clients_tokens_24_11 COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/real-clients/test_tokens.py)
set_tests_properties(real_clients_tokens_24_11 PROPERTIES LABELS real-clients SKIP_RETURN_CODE 77 TIMEOUT 900
  ENVIRONMENT "FLURM_BIN=${CMAKE_BINARY_DIR}/bin;FLURM_CLIENTS=24.11;PYTHONDONTWRITEBYTECODE=1")

# Controllers, and a whole site, in namespaces, which root can make.
set_tests_properties(real_clients_failover real_clients_dropin PROPERTIES SKIP_RETURN_CODE 77)

# The migration, also from Slurm's daemons of later releases. Longer variants are run by hand (docs/migration-tests.md).
foreach(test handover node_exchange migration_large)
  foreach(release 24.11 26.05)
    string(REPLACE . _ name real_clients_${test}_${release})
    add_test(NAME ${name} COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/real-clients/test_${test}.py)
    set_tests_properties(${name} PROPERTIES LABELS real-clients
      ENVIRONMENT "FLURM_BIN=${CMAKE_BINARY_DIR}/bin;FLURM_SLURM=${release};PYTHONDONTWRITEBYTECODE=1")
  endforeach()
endforeach()
set_property(TEST real_clients_node_exchange_24_11 APPEND PROPERTY ENVIRONMENT FLURM_EXTRA=PrologFlags=Contain)
add_test(NAME real_clients_node_exchange_flurmctld
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/real-clients/test_node_exchange.py)
set_tests_properties(real_clients_node_exchange_flurmctld PROPERTIES LABELS real-clients
  ENVIRONMENT "FLURM_BIN=${CMAKE_BINARY_DIR}/bin;FLURM_CONTROLLER=flurmctld;PYTHONDONTWRITEBYTECODE=1")
get_property(migration_tests DIRECTORY PROPERTY TESTS)
list(FILTER migration_tests INCLUDE REGEX "^real_clients_(handover|node_exchange|migration)")
set_tests_properties(${migration_tests} PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 1500 COST 100)

# What releases stored lies beside the checkout, where there is any.
set_tests_properties(real_clients_released PROPERTIES SKIP_RETURN_CODE 77)

# Builds the first release's controller, once for each machine, where the checkout has its history.
set_tests_properties(real_clients_first_release PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 1800 COST 200)

# Fair share is computed once a minute at most.
set_tests_properties(real_clients_fair_share PROPERTIES TIMEOUT 900)

set_tests_properties(real_clients_srun_nodes real_clients_live_page PROPERTIES SKIP_RETURN_CODE 77)

# Installed in a Debian 12 of its own, which root can make where a mirror answers; the first time takes a minute or two.
set_tests_properties(real_clients_install PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 900 COST 100)

# Hundreds of commands, each given to two clusters.
set_tests_properties(real_clients_every_update real_clients_every_query PROPERTIES COST 100)

# Accounting in databases with a server as well as in SQLite.
foreach(store mysql pgsql)
  foreach(test accounting usage archive import shared_resources slurmdbd_conf refused_records long_history)
    add_test(NAME real_clients_${test}_${store}
      COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/real-clients/test_${test}.py)
    set_tests_properties(real_clients_${test}_${store} PROPERTIES LABELS interop TIMEOUT ${patience}
      ENVIRONMENT "FLURM_BIN=${CMAKE_BINARY_DIR}/bin;FLURM_STORE=${store};PYTHONDONTWRITEBYTECODE=1")
  endforeach()
endforeach()

# The mixed halves of the matrix: our controller over Slurm's slurmd, and Slurm's slurmctld over our nodes.
function(mixed_half test daemon)
  if(NOT EXISTS /usr/sbin/${daemon})
    return()
  endif()
  set(real nodes)
  if(daemon STREQUAL slurmctld)
    set(real controller)
  endif()
  add_test(NAME real_clients_${test}_${daemon}
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/real-clients/test_${test}.py)
  set_tests_properties(real_clients_${test}_${daemon} PROPERTIES LABELS interop TIMEOUT ${patience} SKIP_RETURN_CODE 77
    ENVIRONMENT "FLURM_BIN=${CMAKE_BINARY_DIR}/bin;FLURM_REAL=${real};PYTHONDONTWRITEBYTECODE=1")
endfunction()
mixed_half(batch slurmd)
mixed_half(batch slurmctld)
mixed_half(steps slurmd)
mixed_half(lost_nodes slurmd)
mixed_half(lost_nodes slurmctld)
mixed_half(srun_options slurmd)
mixed_half(srun_options slurmctld)
mixed_half(srun_nodes slurmctld)
mixed_half(task_surroundings slurmctld)
mixed_half(gres slurmd)
mixed_half(gres slurmctld)
mixed_half(resize slurmd)
mixed_half(resize slurmctld)
mixed_half(energy slurmd)
mixed_half(energy slurmctld)
mixed_half(unkillable slurmd)
mixed_half(unkillable slurmctld)

# Histories of a simulated cluster (docs/TESTING.md). In a sanitized build each takes many times as long.
set(histories 2000)
if(FLURM_SANITIZE)
  set(histories 100)
endif()
add_test(NAME simulation COMMAND flurm-sim --seeds ${histories})
set_tests_properties(simulation PROPERTIES LABELS simulation TIMEOUT 1500 COST 200)  # beside fuzz, before all that waits for times

# The comparison with Slurm runs; what it measures in these seconds means nothing.
add_test(NAME bench_smoke COMMAND ${CMAKE_SOURCE_DIR}/bench/vs-slurm --smoke)
set_tests_properties(bench_smoke PROPERTIES LABELS bench-smoke TIMEOUT ${patience} SKIP_RETURN_CODE 77
  ENVIRONMENT "FLURM_BIN=${CMAKE_BINARY_DIR}/bin;PYTHONDONTWRITEBYTECODE=1")

# Debian's slurmctld over our nodes. It starts jobs as their users, so only root can run it.
execute_process(COMMAND id -u OUTPUT_VARIABLE uid OUTPUT_STRIP_TRAILING_WHITESPACE)
if(uid STREQUAL "0")
  file(GLOB peer_tests CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/real-peer/test_*.py)
  foreach(file IN LISTS peer_tests)
    get_filename_component(name ${file} NAME_WE)
    string(REPLACE test_ real_peer_ name ${name})
    add_test(NAME ${name} COMMAND ${Python3_EXECUTABLE} ${file})
    set_tests_properties(${name} PROPERTIES LABELS interop TIMEOUT ${patience}
      ENVIRONMENT "FLURM_BIN=${CMAKE_BINARY_DIR}/bin;PYTHONDONTWRITEBYTECODE=1")
  endforeach()
endif()

# Benchmarks that need root run, too: those of accounting start MariaDB as its user.
if(uid STREQUAL "0" AND EXISTS /usr/sbin/mariadbd AND EXISTS /usr/sbin/slurmctld)
  add_test(NAME bench_smoke_accounting COMMAND ${CMAKE_SOURCE_DIR}/bench/accounting --smoke --only mysql)
  add_test(NAME bench_smoke_associations COMMAND ${CMAKE_SOURCE_DIR}/bench/associations --users 10 --only ours)
  add_test(NAME bench_smoke_many_steps COMMAND ${CMAKE_SOURCE_DIR}/bench/many-steps --nodes 4 --only ours)
  set_tests_properties(bench_smoke_accounting bench_smoke_associations bench_smoke_many_steps PROPERTIES
    LABELS bench-smoke TIMEOUT ${patience} ENVIRONMENT "FLURM_BIN=${CMAKE_BINARY_DIR}/bin;PYTHONDONTWRITEBYTECODE=1")
endif()

# Jobs of one number on nodes of one name have one control group.
foreach(test real_clients_pam_adopt real_clients_srun_nodes real_clients_srun_nodes_slurmctld real_peer_node_daemon)
  if(TEST ${test})
    set_property(TEST ${test} PROPERTY RESOURCE_LOCK control_groups)
  endif()
endforeach()

# What takes longest begins first, or all would wait for it in the end. ctest learns the times, but not before a first run.
foreach(test real_clients_srun_nodes_slurmctld real_clients_srun_nodes real_clients_steps_slurmd
        real_clients_lost_nodes_slurmctld real_clients_batch_slurmctld real_clients_steps real_clients_lost_nodes_slurmd
        real_clients_import_pgsql real_clients_import_mysql real_clients_usage_pgsql real_clients_preemption
        real_clients_import real_clients_accounting_pgsql real_clients_fair_share real_clients_accounting_mysql)
  if(TEST ${test})
    set_property(TEST ${test} PROPERTY COST 100)
  endif()
endforeach()

# Reports of any time for the tests of accounting.
add_executable(feed ${CMAKE_CURRENT_SOURCE_DIR}/feed/feed.cpp)
target_link_libraries(feed PRIVATE flurm_rpc)
set_target_properties(feed PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)

# A test takes two of the places that ./test has for each CPU (see there), but these wait for most of their time.
get_property(all DIRECTORY PROPERTY TESTS)
set_tests_properties(${all} PROPERTIES PROCESSORS 2)
set_tests_properties(${migration_tests} PROPERTIES PROCESSORS 1)
foreach(test accounting accounting_mysql accounting_pgsql batch_slurmctld fair_share import import_mysql import_pgsql
        lost_nodes lost_nodes_slurmctld lost_nodes_slurmd preemption reservations scrontab steps steps_slurmd)
  if(TEST real_clients_${test})
    set_tests_properties(real_clients_${test} PROPERTIES PROCESSORS 1)
  endif()
endforeach()
