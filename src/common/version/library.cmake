# The version and commit. A library of its own, so that a new commit relinks only the programs that print it.
flurm_library(NAME version)
set(commit_header ${CMAKE_BINARY_DIR}/generated/flurm_commit.h)
set(write_commit ${CMAKE_COMMAND} -DHEADER=${commit_header} -P ${CMAKE_SOURCE_DIR}/cmake/write_commit.cmake)
execute_process(COMMAND ${write_commit} COMMAND_ERROR_IS_FATAL ANY)  # for tools that read the source without building it
add_custom_target(flurm_commit COMMAND ${write_commit} BYPRODUCTS ${commit_header} COMMENT "Checking the commit" VERBATIM)
add_dependencies(flurm_version flurm_commit)
target_include_directories(flurm_version PRIVATE ${CMAKE_BINARY_DIR}/generated)
target_compile_definitions(flurm_version PRIVATE FLURM_VERSION="${PROJECT_VERSION}")
