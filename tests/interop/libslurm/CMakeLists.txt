# Our wire library against Debian's libslurmfull (package slurm-wlm-basic-plugins), loaded at run time.
find_package(GTest REQUIRED)
add_executable(libslurm_test consistent.cpp libslurm.cpp libslurm_test.cpp)
target_link_libraries(libslurm_test PRIVATE flurm_wire GTest::gtest_main ${CMAKE_DL_LIBS})
set_target_properties(libslurm_test PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
flurm_test(NAME libslurm_test KIND interop COMMAND libslurm_test)
