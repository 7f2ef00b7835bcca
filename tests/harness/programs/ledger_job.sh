#!/bin/bash
# job TAG BEATS EXIT [task|step]: writes a line to the ledger at its start, at every beat and at its end, without forking.
exec 8>>@DIR@/ledger 9<>@DIR@/never
me=$SRANDOM$SRANDOM
cpus=$SLURM_CPUS_ON_NODE
echo "S $me $EPOCHREALTIME $1 ${4:-batch} $SLURM_JOB_ID ${SLURM_ARRAY_JOB_ID:-$SLURM_JOB_ID} ${SLURM_ARRAY_TASK_ID:--}" \
  "${SLURM_RESTART_COUNT:-0} $SLURMD_NODENAME ${cpus:-1} ${CUDA_VISIBLE_DEVICES:--}" >&8
if [ "$4" = step ]; then { srun @DIR@/job $1 $2 0 task 2>&1; echo "status $?"; } >@DIR@/steps/$1.${SLURM_RESTART_COUNT:-0} & fi
for ((i = 0; i < $2; i++)); do read -t @BEAT@ -u 9; echo "H $me $EPOCHREALTIME" >&8; done
wait
echo "E $me $EPOCHREALTIME" >&8
exit $3
