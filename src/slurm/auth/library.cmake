# Who is asking: credentials of MUNGE or signed with the site's key, signatures of job credentials, users and groups.
flurm_library(NAME auth SELDOM DEPS base codec wire EXTERNAL PkgConfig::MUNGE PkgConfig::CRYPTO)
# The simulation links others in their place.
flurm_compile_alone(munge.cpp hosts.cpp)
