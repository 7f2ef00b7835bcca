# Stops with advice unless the compiler, the C library and the build's tools are recent enough.
set(compiler_advice "FLURM needs g++ 12 or clang 19, or later, with libstdc++ 12 or later. On RHEL 9, install gcc-toolset-14, run \
`. /opt/rh/gcc-toolset-14/enable`, and configure again in an empty directory.")
if((CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 12)
   OR (CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 19))
  message(FATAL_ERROR "${CMAKE_CXX_COMPILER} is version ${CMAKE_CXX_COMPILER_VERSION}. ${compiler_advice}")
endif()

# A failure is not cached, so that the next run sees what has been installed since.
function(flurm_must_compile result source advice)
  if(${result})
    return()
  endif()
  try_compile(${result} SOURCE_FROM_CONTENT check.cpp "${source}\nint main() {}" CXX_STANDARD 23 OUTPUT_VARIABLE output)
  if(NOT ${result})
    unset(${result} CACHE)
    string(REGEX MATCH "[^\n]*error: [^\n]*" cause "${output}")
    message(FATAL_ERROR "${advice}\nThe compiler reports:\n  ${cause}")
  endif()
endfunction()

flurm_must_compile(FLURM_HAS_EXPECTED "#include <expected>\nstd::expected<int, int> value;"
  "${CMAKE_CXX_COMPILER} cannot compile std::expected. ${compiler_advice}")
flurm_must_compile(FLURM_HAS_GLIBC_2_34 "#include <features.h>\nstatic_assert(__GLIBC_PREREQ(2, 34));"
  "FLURM needs glibc 2.34 or later, as in RHEL 9, Debian 12 and Ubuntu 24.04. RHEL 8 is not supported.")

find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)
find_package(Python3 3.9 REQUIRED COMPONENTS Interpreter)
