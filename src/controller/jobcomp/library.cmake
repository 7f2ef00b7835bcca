# Takes records of ended jobs to Elasticsearch and Kafka.
flurm_library(NAME jobcomp SELDOM DEPS base exec http_client)
flurm_feature_source(kafka.cpp KAFKA)
if(FLURM_WITH_KAFKA)
  target_link_libraries(flurm_jobcomp PRIVATE PkgConfig::RDKAFKA)
endif()
