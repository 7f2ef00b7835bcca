# One helper per kind of target.
#
#   flurm_library(NAME sched TIER 1 DEPS base model acct [EXTERNAL libs...])
#       src/<name>/*.cpp becomes flurm_<name>; *_test.cpp beside it become <name>_test (ctest label "unit").
#       A DEPS entry of a higher tier stops the configure step. SELDOM: its code runs now and then, or mostly waits,
#       so development presets compile it with FLURM_LESS_OPTIMIZED.
#   flurm_program(NAME flurmctld DEPS ctld)
#       src/programs/<name>.cpp becomes the program.

set(FLURM_LESS_OPTIMIZED "" CACHE STRING "A cheaper optimization level for tests and SELDOM libraries; not for packages")

set(FLURM_ROOM_ORDER base version codec raft wal member oldlog wire model conf acct acct_wire state sched translate slurmstate handover io jobsubmit lua auth daemon rpc replog cluster exec site pmix x11 http jobcomp store replica
    leader requests migrate api ctld stepd spank noded dbd cli)

# Rooms in the order of FLURM_ROOM_ORDER. One that has only headers yet is left out: it has nothing to build.
function(flurm_sort_rooms list_name)
  set(sorted "")
  foreach(room IN LISTS FLURM_ROOM_ORDER)
    file(GLOB_RECURSE has_sources CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/src/${room}/*.cpp)
    if("src/${room}/room.cmake" IN_LIST ${list_name} AND has_sources)
      list(APPEND sorted "src/${room}/room.cmake")
    endif()
  endforeach()
  foreach(room IN LISTS ${list_name})
    string(REGEX REPLACE "src/(.*)/room.cmake" "\\1" name ${room})
    if(NOT name IN_LIST FLURM_ROOM_ORDER)
      message(FATAL_ERROR "${room}: name the room in FLURM_ROOM_ORDER (cmake/flurm.cmake)")
    endif()
  endforeach()
  set(${list_name} ${sorted} PARENT_SCOPE)
endfunction()

# Compiles the target's files some at a time. Coroutines whose frames hold types of an unnamed namespace look to g++ as if
# they stood in a header then. A room whose files name different things alike, or of
# whose files programs have others in their place (src/sim), says APART; one whose files change often says TOGETHER 5, which
# takes longer from nothing and less after a change.
function(flurm_unity target together)
  if(FLURM_UNITY)
    set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE ${together})
    target_compile_options(${target} PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
  endif()
endfunction()

# Each header of the folder is compiled by itself when `all_verify_interface_header_sets` is built (./test --all): one that
# counts on what others include before it breaks where they do not, and several files at once hide that.
function(flurm_headers target dir)
  file(GLOB_RECURSE headers CONFIGURE_DEPENDS ${dir}/*.hpp)
  get_target_property(type ${target} TYPE)
  set(scope PUBLIC)
  if(type STREQUAL "INTERFACE_LIBRARY")
    set(scope INTERFACE)
  endif()
  target_sources(${target} ${scope} FILE_SET HEADERS BASE_DIRS ${CMAKE_SOURCE_DIR}/src FILES ${headers})
  set_target_properties(${target} PROPERTIES VERIFY_INTERFACE_HEADER_SETS ON)
endfunction()

function(flurm_library)
  cmake_parse_arguments(ARG "APART;SELDOM" "NAME;TIER;TOGETHER" "DEPS;EXTERNAL;TEST_EXTERNAL" ${ARGN})
  set(dir ${CMAKE_SOURCE_DIR}/src/${ARG_NAME})
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${dir}/*.cpp)
  set(tests ${sources})
  list(FILTER sources EXCLUDE REGEX "_(test|bench)\\.cpp$")
  list(FILTER tests INCLUDE REGEX "_test\\.cpp$")

  add_library(flurm_${ARG_NAME} STATIC ${sources})
  if(NOT ARG_TOGETHER)
    set(ARG_TOGETHER 32)
  endif()
  if(NOT ARG_APART)
    flurm_unity(flurm_${ARG_NAME} ${ARG_TOGETHER})
  endif()
  if(ARG_SELDOM)
    target_compile_options(flurm_${ARG_NAME} PRIVATE ${FLURM_LESS_OPTIMIZED})
  endif()
  target_include_directories(flurm_${ARG_NAME} PUBLIC ${CMAKE_SOURCE_DIR}/src)
  flurm_headers(flurm_${ARG_NAME} ${dir})
  set_property(GLOBAL PROPERTY flurm_tier_${ARG_NAME} ${ARG_TIER})
  foreach(dep IN LISTS ARG_DEPS)
    file(GLOB dep_sources CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/src/${dep}/*.cpp)
    if(NOT dep_sources AND EXISTS ${CMAKE_SOURCE_DIR}/src/${dep}/room.cmake)
      continue()  # only headers yet, which every room finds: nothing to link
    endif()
    get_property(dep_tier GLOBAL PROPERTY flurm_tier_${dep})
    if(NOT DEFINED dep_tier OR dep_tier STREQUAL "")
      message(FATAL_ERROR "room ${ARG_NAME}: depends on ${dep}, which comes later or does not exist")
    endif()
    if(dep_tier GREATER ARG_TIER)
      message(FATAL_ERROR "room ${ARG_NAME} (tier ${ARG_TIER}) may not use ${dep} (tier ${dep_tier})")
    endif()
    target_link_libraries(flurm_${ARG_NAME} PUBLIC flurm_${dep})
  endforeach()
  target_link_libraries(flurm_${ARG_NAME} PUBLIC ${ARG_EXTERNAL})

  # The link test: the library together with only what it says it needs.
  file(WRITE ${CMAKE_BINARY_DIR}/link/${ARG_NAME}.cpp "int main() {}\n")
  add_executable(${ARG_NAME}_link EXCLUDE_FROM_ALL ${CMAKE_BINARY_DIR}/link/${ARG_NAME}.cpp)
  set_target_properties(${ARG_NAME}_link PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/link)
  target_link_libraries(${ARG_NAME}_link PRIVATE -Wl,--whole-archive flurm_${ARG_NAME} -Wl,--no-whole-archive)
  set_property(GLOBAL APPEND PROPERTY flurm_link_tests ${ARG_NAME}_link)

  if(tests AND BUILD_TESTING)
    find_package(GTest REQUIRED)
    add_executable(${ARG_NAME}_test ${tests})
    if(NOT ARG_APART)
      flurm_unity(${ARG_NAME}_test 8)
    endif()
    target_compile_options(${ARG_NAME}_test PRIVATE ${FLURM_LESS_OPTIMIZED})  # what is tested is optimized as it is installed
    target_link_libraries(${ARG_NAME}_test PRIVATE flurm_${ARG_NAME} ${ARG_TEST_EXTERNAL} GTest::gtest_main)
    target_compile_definitions(${ARG_NAME}_test PRIVATE FLURM_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
    set_target_properties(${ARG_NAME}_test PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
    flurm_test(NAME ${ARG_NAME}_test KIND unit COMMAND ${ARG_NAME}_test)
  endif()
endfunction()

function(flurm_program)
  cmake_parse_arguments(ARG "" "NAME" "DEPS;EXTERNAL" ${ARGN})
  add_executable(${ARG_NAME} ${CMAKE_SOURCE_DIR}/src/programs/${ARG_NAME}.cpp)
  foreach(dep IN LISTS ARG_DEPS)
    target_link_libraries(${ARG_NAME} PRIVATE flurm_${dep})
  endforeach()
  target_link_libraries(${ARG_NAME} PRIVATE ${ARG_EXTERNAL})
  target_compile_options(${ARG_NAME} PRIVATE ${FLURM_LESS_OPTIMIZED})
endfunction()
