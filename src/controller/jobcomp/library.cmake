# Takes records of ended jobs to Elasticsearch and Kafka.
flurm_library(NAME jobcomp SELDOM DEPS base exec http_client)
flurm_feature_source(kafka.cpp KAFKA)
if(FLURM_WITH_KAFKA)
  pkg_check_modules(RDKAFKA IMPORTED_TARGET rdkafka)
  flurm_feature_needs(KAFKA librdkafka RDKAFKA_FOUND)
  target_link_libraries(flurm_jobcomp PRIVATE PkgConfig::RDKAFKA)
endif()
