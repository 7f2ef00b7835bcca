# Bytes from strangers. With the preset "fuzz" (clang-19) the targets themselves; in other builds a test that builds
# and runs them for a minute.
if(FLURM_FUZZ)
  include_directories(../src/slurm ../src/domain ../src/node ../src/accounting)
  foreach(library flurm_base flurm_codec flurm_wire flurm_state_files)
    target_compile_options(${library} PRIVATE -fsanitize=fuzzer-no-link)
  endforeach()
  foreach(target fuzz_messages fuzz_frame fuzz_slurmstate)
    add_executable(${target} ${target}.cpp)
    target_link_libraries(${target} PRIVATE flurm_wire)
    target_compile_options(${target} PRIVATE -fsanitize=fuzzer)
    target_link_options(${target} PRIVATE -fsanitize=fuzzer)
  endforeach()
  target_link_libraries(fuzz_slurmstate PRIVATE flurm_state_files)
  # The streams' readers themselves, without the rooms around them, which need libraries that are not built for clang.
  add_executable(fuzz_streams fuzz_streams.cpp ${CMAKE_SOURCE_DIR}/src/node/stepd/io_frames.cpp ${CMAKE_SOURCE_DIR}/src/node/stepd/pmi_spawn.cpp
                              ${CMAKE_SOURCE_DIR}/src/node/stepd/pmi_text.cpp ${CMAKE_SOURCE_DIR}/src/node/noded/jobs/lz4.cpp
                              ${CMAKE_SOURCE_DIR}/src/node/noded/launch_spec/multi_prog.cpp ${CMAKE_SOURCE_DIR}/src/accounting/dbd/slurmdbd/sql_text.cpp)
  target_link_libraries(fuzz_streams PRIVATE flurm_codec PkgConfig::LZ4)
  target_compile_options(fuzz_streams PRIVATE -fsanitize=fuzzer)
  target_link_options(fuzz_streams PRIVATE -fsanitize=fuzzer)
  add_executable(fuzz_token fuzz_token.cpp)
  target_link_libraries(fuzz_token PRIVATE flurm_wire)
  target_compile_options(fuzz_token PRIVATE -fsanitize=fuzzer)
  target_link_options(fuzz_token PRIVATE -fsanitize=fuzzer)
  # One program for all parsers of texts, of as few files as it takes: each is compiled a second time for it.
  set(parsers domain/sched/types/features common/http/request node/noded/jobs/container_config
              accounting/dbd/slurmdbd/slurm_archive accounting/store/archive accounting/store/columns
              accounting/store/closed_usage accounting/store/select_list
              domain/sched/types/extra_constraints domain/translate/sbatch_options)
  list(TRANSFORM parsers REPLACE ".+" "${CMAKE_SOURCE_DIR}/src/\\0.cpp")
  add_executable(fuzz_texts fuzz_texts.cpp ${parsers})
  target_link_libraries(fuzz_texts PRIVATE flurm_conf flurm_workload)
  # Optimizing these takes longer than ./test runs them, and pays only in long runs.
  set(FLURM_FUZZ_LEVEL -O0 CACHE STRING "How the parsers of texts are optimized")
  target_compile_options(fuzz_texts PRIVATE -fsanitize=fuzzer ${FLURM_FUZZ_LEVEL})
  foreach(library flurm_model flurm_conf flurm_acct flurm_workload)
    target_compile_options(${library} PRIVATE -fsanitize=fuzzer-no-link ${FLURM_FUZZ_LEVEL})
  endforeach()
  target_link_options(fuzz_texts PRIVATE -fsanitize=fuzzer)
  add_executable(fuzz_seeds fuzz_seeds.cpp)
  target_link_libraries(fuzz_seeds PRIVATE flurm_state_files)
  return()
endif()

flurm_test(NAME fuzz KIND fuzz COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run 60)
