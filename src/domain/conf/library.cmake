# Configuration: the text of slurm.conf, gres.conf, cgroup.conf, topology.conf and flurm.conf as typed values.
pkg_check_modules(YAML REQUIRED IMPORTED_TARGET yaml-0.1)
flurm_library(NAME conf SELDOM PURE DEPS base model EXTERNAL PkgConfig::YAML TEST_EXTERNAL rapidcheck_gtest)
