# A site's configuration on disk, read in one way for the controller and for `flurm config check`.
flurm_library(NAME site SELDOM TIER 2 DEPS base conf cluster exec)
