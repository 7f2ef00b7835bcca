# HTTP for tools, browsers and monitoring. libcurl is the client of its tests.
flurm_library(NAME http SELDOM DEPS base io EXTERNAL PkgConfig::SSL PkgConfig::CRYPTO TEST_EXTERNAL PkgConfig::CURL)
