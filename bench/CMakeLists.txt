# Benchmarks: programs to run by hand; each prints its figures.
add_executable(commit_bench EXCLUDE_FROM_ALL commit_bench.cpp)
target_link_libraries(commit_bench PRIVATE flurm_transport)
add_executable(rpc_bench EXCLUDE_FROM_ALL rpc_bench.cpp)
target_link_libraries(rpc_bench PRIVATE flurm_rpc)
add_executable(wal_bench EXCLUDE_FROM_ALL wal_bench.cpp)
target_link_libraries(wal_bench PRIVATE flurm_wal)

# Started by bench/vs-slurm, which the tests run.
add_executable(bare_steps bare_steps.cpp)
target_link_libraries(bare_steps PRIVATE flurm_rpc flurm_stepd)
set_target_properties(bare_steps PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)

find_package(benchmark QUIET)
if(benchmark_FOUND)
  add_executable(codec_bench EXCLUDE_FROM_ALL codec_bench.cpp)
  target_link_libraries(codec_bench PRIVATE flurm_wire benchmark::benchmark_main)
  add_executable(sched_bench EXCLUDE_FROM_ALL sched_bench.cpp)
  target_link_libraries(sched_bench PRIVATE flurm_sched benchmark::benchmark_main)
endif()
