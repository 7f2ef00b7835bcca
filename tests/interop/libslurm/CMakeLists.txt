# Our wire library against Debian's libslurmfull (package slurm-wlm-basic-plugins), loaded at run time.
add_executable(libslurm_test consistent.cpp field_trace.cpp libslurm.cpp libslurm_test.cpp mock_munge.cpp)
target_link_libraries(libslurm_test PRIVATE flurm_wire GTest::gtest_main ${CMAKE_DL_LIBS})
target_link_options(libslurm_test PRIVATE LINKER:--export-dynamic-symbol=munge_encode,--export-dynamic-symbol=munge_decode)
target_compile_definitions(libslurm_test PRIVATE FLURM_LIMITS="${CMAKE_CURRENT_SOURCE_DIR}/limits.txt")
set_target_properties(libslurm_test PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
flurm_test(NAME libslurm_test KIND interop COMMAND libslurm_test)
foreach(release 24_11 26_05)
  flurm_test(NAME libslurm_test_${release} KIND interop
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/with_release.py $<TARGET_FILE:libslurm_test>)
endforeach()
