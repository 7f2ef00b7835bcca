# A controller beside slurmctld, taking its place, and giving it back.
flurm_library(NAME migrate SELDOM TIER 3 DEPS base codec wire model conf state translate slurmstate handover io auth rpc replog cluster exec daemon site
  replica leader requests)
