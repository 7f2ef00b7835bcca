# Who is asking: credentials of MUNGE or signed with the site's key, signatures of job credentials, users and groups.
pkg_check_modules(MUNGE REQUIRED IMPORTED_TARGET munge)
find_package(OpenSSL REQUIRED COMPONENTS Crypto)
flurm_library(NAME auth SELDOM DEPS base codec wire EXTERNAL PkgConfig::MUNGE OpenSSL::Crypto)
# The simulation links others in their place.
flurm_compile_alone(munge.cpp hosts.cpp)
