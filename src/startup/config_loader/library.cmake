# A site's configuration on disk, read in one way for the controller and for `flurm config check`.
flurm_library(NAME config_loader SELDOM DEPS base conf transport exec auth daemon path_check)
