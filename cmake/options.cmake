# Compiler settings shared by all targets.
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)

# A plain `cmake -B DIR` gives a build for production. CXXFLAGS come last and can override it.
if(NOT CMAKE_BUILD_TYPE AND NOT CMAKE_CXX_FLAGS MATCHES "(^| )-O")
  string(PREPEND CMAKE_CXX_FLAGS "-O2 -g ")
endif()

option(BUILD_TESTING "Build the tests, which need more libraries" ON)

# Other compilers and libraries have other warnings, and must not stop the build of somebody who only wants to use FLURM.
set(warnings_known OFF)
if(BUILD_TESTING AND NOT CMAKE_CROSSCOMPILING AND EXISTS /etc/os-release
   AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 13)
  file(STRINGS /etc/os-release warnings_known REGEX "^VERSION_CODENAME=bookworm$")
endif()
if(warnings_known)
  set(warnings_known ON)
endif()
option(FLURM_WERROR "Treat warnings as errors (default: on Debian 12 with its g++, as ./test has them)" "${warnings_known}")
set(FLURM_SANITIZE "" CACHE STRING "Sanitizers to build with, e.g. address,undefined")
option(FLURM_UNITY "Compile several files of a room at once: three times as fast from nothing, slower after a change" ON)
option(FLURM_MOLD "Link with mold if it is installed" OFF)
option(FLURM_FUZZ "Build the libFuzzer targets (needs clang)" OFF)

add_compile_options(-Wall -Wextra -Wshadow -Wnon-virtual-dtor -Wno-missing-field-initializers)
# Messages name files as the tree does, wherever it was built.
add_compile_options(-fmacro-prefix-map=${CMAKE_SOURCE_DIR}/=)
# g++ would look for its garbage again and again from 128 MB on: a tenth of its time. tools/build allows for the memory.
# Files that are compiled alone need less, and clang-tidy, which reads those commands, does not know the option.
if(FLURM_UNITY AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  add_compile_options(--param=ggc-min-heapsize=1048576)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  add_compile_options(-Wno-deprecated-declarations)  # libstdc++ 12 uses them in its own headers
endif()
if(FLURM_WERROR)
  add_compile_options(-Werror)
endif()
if(FLURM_SANITIZE)
  add_compile_options(-fsanitize=${FLURM_SANITIZE} -fno-sanitize-recover=all -fno-omit-frame-pointer)
  add_link_options(-fsanitize=${FLURM_SANITIZE})
endif()

find_program(CCACHE ccache)
if(CCACHE)
  # With a base directory ccache passes relative paths to the compiler, so checkouts share their results.
  set(CMAKE_C_COMPILER_LAUNCHER env CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} ${CCACHE})
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_C_COMPILER_LAUNCHER})
  file(RELATIVE_PATH source_from_build ${CMAKE_BINARY_DIR} ${CMAKE_SOURCE_DIR}/src)
  add_compile_options(-fmacro-prefix-map=${source_from_build}/=src/)
endif()
find_program(MOLD mold)
if(MOLD AND FLURM_MOLD)
  add_link_options(-fuse-ld=mold)
endif()
# Plain ar indexes objects for link-time optimization only if the compiler's plugin is installed for it.
if(CMAKE_CXX_FLAGS MATCHES "-flto" AND CMAKE_CXX_COMPILER_AR AND CMAKE_CXX_COMPILER_RANLIB)
  set(CMAKE_AR ${CMAKE_CXX_COMPILER_AR})
  set(CMAKE_RANLIB ${CMAKE_CXX_COMPILER_RANLIB})
endif()
