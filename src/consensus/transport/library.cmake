# The link between controllers: handshake, calls, and the streams of the replicated log.
flurm_library(NAME transport SELDOM DEPS base io auth replicated_log EXTERNAL PkgConfig::SSL PkgConfig::CRYPTO)
