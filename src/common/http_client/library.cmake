# A blocking HTTP and HTTPS client over cpp-httplib.
include(httplib)
flurm_find_httplib(httplib)
flurm_library(NAME http_client SELDOM DEPS base exec EXTERNAL ${httplib})
