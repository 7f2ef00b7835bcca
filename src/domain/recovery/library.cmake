# The policies by which jobs survive failures: retries, stalls, bad nodes, node checks and idle GPUs.
flurm_library(NAME recovery SELDOM PURE DEPS base model conf)
# Controllers may be of different machines, and have to weigh evidence alike.
target_compile_options(flurm_recovery PRIVATE -ffp-contract=off)
