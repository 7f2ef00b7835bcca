# HTTP for tools, browsers and monitoring. cpp-httplib is the client of its tests.
if(BUILD_TESTING)
  pkg_check_modules(HTTPLIB IMPORTED_TARGET cpp-httplib)
  set(httplib PkgConfig::HTTPLIB)
  if(NOT HTTPLIB_FOUND)  # Fedora's and EPEL's package tells only CMake where it is
    find_package(httplib REQUIRED)
    set(httplib httplib::httplib)
  endif()
endif()
flurm_library(NAME http SELDOM TIER 2 DEPS base io TEST_EXTERNAL ${httplib})
