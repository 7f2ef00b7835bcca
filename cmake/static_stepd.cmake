# Sets flurm_static_stepd to whether flurmstepd can be a static PIE here. A small program is linked and run with the caller's
# flags: the static C and C++ libraries are separate packages, and each release of {fmt} leaves other functions to its library.
option(FLURM_STATIC_STEPD "Link flurmstepd statically if that works here: it starts in half the time" ON)

# Sets `result` to the command that removes the rpath of a static PIE, and then runs it unless it is for another machine.
function(flurm_finish_static_command result program)
  set(run -DRUN=ON)
  if(CMAKE_CROSSCOMPILING)
    set(run -DRUN=OFF)
  endif()
  set(${result} ${CMAKE_COMMAND} -DPROGRAM=${program} ${run} -P ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/finish_static.cmake
    PARENT_SCOPE)
endfunction()

function(flurm_try_static_stepd)
  string(SHA1 inputs "${CMAKE_CXX_FLAGS} ${CMAKE_EXE_LINKER_FLAGS} ${FMT_VERSION}")
  if(FLURM_STATIC_WORKS_WITH STREQUAL inputs)
    return()
  endif()
  set(probe ${CMAKE_BINARY_DIR}/static_probe)
  try_compile(linked
    SOURCES ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/static_probe.cpp ${CMAKE_SOURCE_DIR}/src/programs/fmt_for_static.cpp
    CMAKE_FLAGS "-DINCLUDE_DIRECTORIES=${FMT_INCLUDE_DIRS}" COMPILE_DEFINITIONS -fPIE LINK_OPTIONS -static-pie -fuse-ld=bfd
    COPY_FILE ${probe} OUTPUT_VARIABLE output NO_CACHE)
  set(status "not linked")
  if(linked)
    flurm_finish_static_command(finish ${probe})
    execute_process(COMMAND ${finish} RESULT_VARIABLE status ERROR_VARIABLE output)
  endif()
  if(status EQUAL 0)
    set(FLURM_STATIC_WORKS_WITH ${inputs} CACHE INTERNAL "")
    return()
  endif()
  file(WRITE ${probe}.log "${output}")
  message(STATUS "flurmstepd is linked dynamically, because a static program does not work here; see ${probe}.log")
  set(flurm_static_stepd OFF PARENT_SCOPE)
endfunction()

set(flurm_static_stepd OFF)
if(FLURM_STATIC_STEPD AND NOT FLURM_SANITIZE AND FMT_VERSION VERSION_LESS 11)
  set(flurm_static_stepd ON)
  flurm_try_static_stepd()
endif()
