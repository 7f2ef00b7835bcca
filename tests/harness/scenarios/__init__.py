"""Shell scenarios whose output on Slurm's daemons is recorded, and compared with the output on FLURM's."""
