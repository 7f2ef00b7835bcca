# HTTP for tools, browsers and monitoring. cpp-httplib is the client of its tests.
if(BUILD_TESTING)
  include(httplib)
  flurm_find_httplib(httplib)
endif()
flurm_library(NAME http SELDOM DEPS base io TEST_EXTERNAL ${httplib})
