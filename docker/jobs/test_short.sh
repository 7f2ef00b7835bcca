#!/bin/sh
#SBATCH --job-name=test_short --time=6
exec sleep 300
