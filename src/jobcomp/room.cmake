# Takes records of ended jobs to Elasticsearch and Kafka.
pkg_check_modules(RDKAFKA REQUIRED IMPORTED_TARGET rdkafka)
include(httplib)
flurm_find_httplib(httplib)
flurm_library(NAME jobcomp SELDOM TIER 2 DEPS base exec EXTERNAL ${httplib} PkgConfig::RDKAFKA)
