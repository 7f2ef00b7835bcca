# Configuration: the text of slurm.conf, gres.conf, cgroup.conf, topology.conf and flurm.conf as typed values.
flurm_library(NAME conf SELDOM PURE DEPS base model EXTERNAL PkgConfig::YAML TEST_EXTERNAL rapidcheck_gtest)

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${CMAKE_CURRENT_LIST_DIR}/support.tsv)
file(READ ${CMAKE_CURRENT_LIST_DIR}/support.tsv support_rows)
file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/support_text.cpp @ONLY CONTENT
  "#include \"conf/support_table.hpp\"\nstd::string_view flurm::conf::support_table_text() { return R\"table(@support_rows@)table\"; }\n")
target_sources(flurm_conf PRIVATE ${CMAKE_BINARY_DIR}/support_text.cpp)
set_source_files_properties(${CMAKE_BINARY_DIR}/support_text.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON
                            COMPILE_OPTIONS -Wno-overlength-strings)
