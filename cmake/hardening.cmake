# Hardening of every build. A packager's own choice of a level, in CXXFLAGS, takes precedence.
string(TOUPPER "${CMAKE_BUILD_TYPE}" build_type)
set(given_flags "${CMAKE_CXX_FLAGS} ${CMAKE_CXX_FLAGS_${build_type}}")

add_compile_options(-fPIE -fstack-clash-protection)
add_compile_definitions(_GLIBCXX_ASSERTIONS)
add_link_options("$<IF:$<BOOL:$<TARGET_PROPERTY:FLURM_STATIC>>,-static-pie,-pie>" LINKER:-z,relro,-z,now,-z,noexecstack)
if(NOT given_flags MATCHES "-fstack-protector")
  add_compile_options(-fstack-protector-strong)
endif()
# glibc fortifies only optimized code, and its checked functions would hide calls from the sanitizers. Some compilers predefine
# the macro.
if(NOT given_flags MATCHES "_FORTIFY_SOURCE" AND given_flags MATCHES "-O[^0]" AND NOT FLURM_SANITIZE)
  add_compile_options(-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2)
endif()
