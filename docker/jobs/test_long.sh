#!/bin/sh
#SBATCH --job-name=test_long --time=31
exec sleep 1800
