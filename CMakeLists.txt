# FLURM: a workload manager that replaces Slurm's daemons and keeps Slurm's tools.
cmake_minimum_required(VERSION 3.25)
project(flurm VERSION 0.5.0 LANGUAGES C CXX)

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/cmake)
include(compiler)
include(options)
include(hardening)
include(features)
include(libraries)
include(suite)
include(flurm)

enable_testing()

include(src/groups.cmake)
include(src/programs/programs.cmake OPTIONAL)
foreach(part tests bench fuzz)
  if(BUILD_TESTING AND EXISTS ${CMAKE_SOURCE_DIR}/${part}/CMakeLists.txt)
    add_subdirectory(${part})
  endif()
endforeach()
include(install)
