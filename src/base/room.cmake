# Ground: what every other room may use.
pkg_check_modules(FMT REQUIRED IMPORTED_TARGET fmt)
pkg_check_modules(SPDLOG REQUIRED IMPORTED_TARGET spdlog)
if(BUILD_TESTING)
  find_package(rapidcheck REQUIRED)
endif()
flurm_library(NAME base TIER 0 EXTERNAL PkgConfig::FMT PkgConfig::SPDLOG Threads::Threads
  TEST_EXTERNAL rapidcheck_gtest)
# The supervisor is linked without the log, which needs spdlog.
set_source_files_properties(src/base/log.cpp src/base/debug_flags.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
flurm_feature_source(src/base/build_features.cpp KAFKA LUA PMIX PAM SQL_SERVERS)
