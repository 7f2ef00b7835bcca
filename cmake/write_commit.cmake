# cmake -DHEADER=FILE -P write_commit.cmake: defines FLURM_COMMIT in FILE, which is rewritten only if the commit changed.
execute_process(COMMAND ${CMAKE_CURRENT_LIST_DIR}/../tools/version --commit
  OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
file(CONFIGURE OUTPUT ${HEADER} CONTENT "#define FLURM_COMMIT \"${commit}\"\n")
