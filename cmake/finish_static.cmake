# cmake -DPROGRAM=FILE -DRUN=ON|OFF -P finish_static.cmake: removes the rpath of a static PIE, and checks that it starts.
# glibc crashes before main() if such a program has an rpath, which LDFLAGS, LD_RUN_PATH or the compiler's specs may have added.
file(RPATH_REMOVE FILE ${PROGRAM})
if(RUN)
  execute_process(COMMAND ${PROGRAM} --check INPUT_FILE /dev/null RESULT_VARIABLE status)
  if(NOT status EQUAL 0)
    message(FATAL_ERROR "${PROGRAM} does not start: ${status}. Configure with -DFLURM_STATIC_STEPD=OFF.")
  endif()
endif()
