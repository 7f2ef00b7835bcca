# A blocking HTTP and HTTPS client over libcurl.
flurm_library(NAME http_client SELDOM DEPS base EXTERNAL PkgConfig::CURL)
