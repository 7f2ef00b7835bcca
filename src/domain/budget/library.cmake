# Grants to accounts, what running jobs have set aside of them, and what runs were charged.
flurm_library(NAME budget PURE DEPS base codec model acct)
# Controllers may be of different machines, and have to come to the same prices.
target_compile_options(flurm_budget PRIVATE -ffp-contract=off)
