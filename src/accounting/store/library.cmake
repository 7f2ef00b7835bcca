# Accounting's database: own schema with numbered migrations. SQLite; MariaDB and PostgreSQL through SOCI.
pkg_check_modules(SQLITE REQUIRED IMPORTED_TARGET sqlite3)
flurm_library(NAME store APART DEPS base acct EXTERNAL PkgConfig::SQLITE)
flurm_feature_source(sql_server.cpp SQL_SERVERS)
if(FLURM_WITH_SQL_SERVERS)
  find_library(SOCI_LIBRARY soci_core)
  flurm_feature_needs(SQL_SERVERS SOCI SOCI_LIBRARY)
  target_link_libraries(flurm_store PRIVATE ${SOCI_LIBRARY})
endif()
# g++ 12 at -O2 warns of std::variant's moves.
target_compile_options(flurm_store PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-error=maybe-uninitialized>)

# SOCI does not export the type information that this check needs.
if(FLURM_SANITIZE MATCHES undefined)
  set_property(SOURCE ${CMAKE_CURRENT_LIST_DIR}/sql_server.cpp APPEND PROPERTY COMPILE_OPTIONS -fno-sanitize=vptr)
endif()
