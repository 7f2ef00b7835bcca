# The event loop (libuv), coroutines, streams, timers, worker threads.
flurm_library(NAME io APART DEPS base EXTERNAL PkgConfig::LIBUV)
# UBSan's vptr check opens a pipe, so it reports every object as invalid in the test that has no free file descriptor.
if(FLURM_SANITIZE MATCHES undefined AND BUILD_TESTING)
  set_property(TARGET flurm_base flurm_io io_test APPEND PROPERTY COMPILE_OPTIONS -fno-sanitize=vptr)
endif()
set_property(SOURCE ${CMAKE_CURRENT_LIST_DIR}/crash_handler.cpp PROPERTY COMPILE_DEFINITIONS FLURM_VERSION="${PROJECT_VERSION}")
