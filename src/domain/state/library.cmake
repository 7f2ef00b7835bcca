# The replicated state machine: commands in, outcomes and effects out.
flurm_library(NAME state PURE DEPS base codec model conf recovery acct budget federation)
# Members may be of different machines, and have to come to the same sums.
target_compile_options(flurm_state PRIVATE -ffp-contract=off)
# Programs of the tests have their own: flurmctld-next, and the room's test, which needs a format that is not in use yet.
flurm_compile_alone(format.cpp)
if(TARGET state_test)
  target_sources(state_test PRIVATE ${CMAKE_SOURCE_DIR}/src/domain/state/format.cpp)
  target_compile_definitions(state_test PRIVATE FLURM_NEXT_FORMAT)
endif()
