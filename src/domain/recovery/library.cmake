# The policies by which jobs survive failures: retries and stalls.
flurm_library(NAME recovery SELDOM PURE DEPS base model conf)
