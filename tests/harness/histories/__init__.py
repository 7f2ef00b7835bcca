"""Generated histories of a cluster, compared with Slurm. See docs/develop/differential-test.md."""
