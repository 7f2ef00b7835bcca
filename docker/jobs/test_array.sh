#!/bin/sh
#SBATCH --job-name=test_array --time=6 --array=1-5
exec sleep 300
