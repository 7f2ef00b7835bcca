"""Generated histories of a cluster, compared with Slurm. See docs/development/differential-test.md."""
