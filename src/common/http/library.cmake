# HTTP for tools, browsers and monitoring. cpp-httplib is the client of its tests.
if(BUILD_TESTING)
  include(httplib)
  flurm_find_httplib(httplib)
endif()
find_package(OpenSSL REQUIRED COMPONENTS SSL)
flurm_library(NAME http SELDOM DEPS base io EXTERNAL OpenSSL::SSL TEST_EXTERNAL ${httplib})
