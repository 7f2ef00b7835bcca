# Ground: what every other room may use.
flurm_library(NAME base EXTERNAL PkgConfig::FMT PkgConfig::SPDLOG Threads::Threads
  TEST_EXTERNAL rapidcheck_gtest)
# The supervisor is linked without the log, which needs spdlog.
flurm_compile_alone(log.cpp debug_flags.cpp)
flurm_feature_source(build_features.cpp HDF5 IPMI KAFKA LUA LUA51 PMIX PAM SQL_SERVERS)
