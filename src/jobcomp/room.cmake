# Takes records of ended jobs to Elasticsearch and Kafka.
pkg_check_modules(RDKAFKA REQUIRED IMPORTED_TARGET rdkafka)
pkg_check_modules(HTTPLIB IMPORTED_TARGET cpp-httplib)
set(httplib PkgConfig::HTTPLIB)
if(NOT HTTPLIB_FOUND)  # Fedora's and EPEL's package tells only CMake where it is
  find_package(httplib REQUIRED)
  set(httplib httplib::httplib)
endif()
flurm_library(NAME jobcomp SELDOM TIER 2 DEPS base exec EXTERNAL ${httplib} PkgConfig::RDKAFKA)
