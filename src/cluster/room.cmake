# The link between controllers: handshake, calls, and the streams of the replicated log.
find_package(OpenSSL REQUIRED COMPONENTS Crypto SSL)
flurm_library(NAME cluster SELDOM TIER 2 DEPS base io auth replog EXTERNAL OpenSSL::SSL OpenSSL::Crypto)
