# The link between controllers: handshake, calls, and the streams of the replicated log.
find_package(OpenSSL REQUIRED COMPONENTS Crypto SSL)
flurm_library(NAME transport SELDOM DEPS base io auth replicated_log EXTERNAL OpenSSL::SSL OpenSSL::Crypto)
