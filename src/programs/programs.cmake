# The programs. Each is src/programs/<name>.cpp and a list of rooms.

# The supervisor starts once per job: it is linked statically (half the start-up time of a dynamic program), from the
# rooms' archives themselves, because the targets would bring shared libraries along. Not with sanitizers or {fmt} ≥ 11.
find_package(fmt REQUIRED)
if(FLURM_SANITIZE OR NOT fmt_VERSION VERSION_LESS 11)
  flurm_program(NAME flurmstepd DEPS stepd)
else()
  add_executable(flurmstepd ${CMAKE_SOURCE_DIR}/src/programs/flurmstepd.cpp
                            ${CMAKE_SOURCE_DIR}/src/programs/fmt_for_static.cpp)
  target_include_directories(flurmstepd PRIVATE ${CMAKE_SOURCE_DIR}/src)
  target_compile_options(flurmstepd PRIVATE ${FLURM_LESS_OPTIMIZED})
  foreach(room stepd exec codec base)
    add_dependencies(flurmstepd flurm_${room})
    target_link_libraries(flurmstepd PRIVATE $<TARGET_FILE:flurm_${room}>)
  endforeach()
  target_link_options(flurmstepd PRIVATE -static -fuse-ld=bfd)  # mold may take base/log.cpp unasked, and so spdlog
  target_link_options(flurmstepd PRIVATE -Wl,--gc-sections)  # each 64 KiB of code that it touches is a page fault, in each task too
endif()
flurm_program(NAME flurmpmix DEPS pmix)
flurm_program(NAME flurmx11 DEPS x11)
# The supervisor again, for steps with SPANK plugins or a PAM session: plugins call functions of the program that loaded them.
flurm_program(NAME flurmspank DEPS spank)
target_link_options(flurmspank PRIVATE -Wl,--dynamic-list=${CMAKE_SOURCE_DIR}/src/spank/exported.txt
                    -Wl,--undefined=spank_get_item -Wl,--undefined=spank_getenv)
set_target_properties(flurmspank PROPERTIES LINK_DEPENDS ${CMAKE_SOURCE_DIR}/src/spank/exported.txt)
add_dependencies(flurmstepd flurmpmix flurmspank flurmx11)
flurm_program(NAME flurm DEPS cli)
flurm_program(NAME flurmlua DEPS lua)
flurm_program(NAME flurmctld DEPS ctld)
add_dependencies(flurmctld flurmlua)
target_compile_definitions(flurmctld PRIVATE FLURM_VERSION="${PROJECT_VERSION}")

# For the test of rolling upgrades: the same program as the next release, which will know one format of the state more. All
# that differs is state/format.cpp, whose symbols here come before those of the library.
add_executable(flurmctld-next ${CMAKE_SOURCE_DIR}/src/programs/flurmctld.cpp ${CMAKE_SOURCE_DIR}/src/state/format.cpp)
target_link_libraries(flurmctld-next PRIVATE flurm_ctld)
target_compile_definitions(flurmctld-next PRIVATE FLURM_VERSION="${PROJECT_VERSION}" FLURM_NEXT_FORMAT)
set_target_properties(flurmctld-next PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)

flurm_program(NAME flurmnd DEPS noded)
add_dependencies(flurmnd flurmstepd)
target_compile_definitions(flurmnd PRIVATE FLURM_VERSION="${PROJECT_VERSION}")
if(TARGET noded_test)  # drives real supervisors
  add_dependencies(noded_test flurmstepd)
  target_compile_definitions(noded_test PRIVATE FLURM_STEPD="$<TARGET_FILE:flurmstepd>")
endif()

flurm_program(NAME flurmdbd DEPS dbd)
target_compile_definitions(flurmdbd PRIVATE FLURM_VERSION="${PROJECT_VERSION}")

# The simulation: the controller's rooms with another world beneath them. Its objects stand before the archives, so what
# they define is never looked for in io, auth and replog; a definition forgotten here shows as a double one.
file(GLOB sim_sources CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/src/sim/*.cpp)
add_executable(flurm-sim ${CMAKE_SOURCE_DIR}/src/programs/flurm-sim.cpp ${sim_sources})
target_link_libraries(flurm-sim PRIVATE flurm_ctld flurm_noded)
target_link_options(flurm-sim PRIVATE -fuse-ld=bfd)  # mold takes members of archives that nothing asks for
add_library(flurm_sim_headers INTERFACE)
target_link_libraries(flurm_sim_headers INTERFACE flurm_ctld flurm_noded)
flurm_headers(flurm_sim_headers ${CMAKE_SOURCE_DIR}/src/sim)
