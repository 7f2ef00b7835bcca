# The files of slurmctld's StateSaveLocation as values, releases 22.05 to 26.05.
flurm_library(NAME slurmstate TIER 1 SELDOM DEPS base codec wire)
