"""The rows of bench/commands, in the order in which they run.

A row that begins with * has work that grows with the cluster, such as a list of all jobs. Each row runs in several
turns. {n} is the number of the turn, and {pending} and {failed} are jobs that belong to that turn. {running} is an
emulated job, {real} a job with a step on the real node, and {past} a job of the history. u0 has the most jobs.
"""

SLURM = """
sbatch -p cpu -t 60 -o /dev/null --wrap true
sbatch -p gpu --gres=gpu:2 -t 60 -a 1-1000 -H -o /dev/null --wrap true
* sbatch -p gpu --gres=gpu:2 -t 60 --test-only --wrap true
srun --mem=1 true
salloc --mem=1 true
srun --jobid={real} --overlap true
sbcast -f -j {real} accounts.cfg {work}/copy
sstat -j {real}.0
sattach --layout {real}.0
* squeue
* squeue --start
* squeue -p gpu -t R
squeue -u u0
squeue -j {running}
* squeue -s
* sinfo
* sinfo -N -l
* sinfo -R
* sprio
* sprio -j {pending}
* sshare -a
sshare -U -u u0
sdiag
scontrol ping
scontrol show config
scontrol show job {pending}
* scontrol show job
scontrol show node g1
* scontrol show node
scontrol show partition
* scontrol show reservation
scontrol show licenses
* scontrol show assoc_mgr
scontrol write batch_script {pending} -
scontrol hold {pending}
scontrol release {pending}
scontrol update job={pending} timelimit=2000
scontrol top {pending}
scontrol suspend {running}
scontrol resume {running}
scontrol update node=c1{n} state=drain reason=test
scontrol update node=c1{n} state=resume
scontrol update partition=gpu maxtime={n}000
* scontrol create reservation reservation=r{n} users=u1 partition=cpu nodecnt=2 starttime=now+9days duration=60
scontrol delete reservation=r{n}
strigger --set --node=c1{n} --down --program=/bin/true
strigger --get
scrontab {work}/crontab
scrontab -l
sacct -j {past}
sacct -u u1 -S now-7days
* sacct -a -X -S now-1days
* sreport cluster AccountUtilizationByUser start=now-1days end=now
* sreport job SizesByAccount start=now-1days end=now
* sacctmgr show association
sacctmgr show user u1 withassoc
sacctmgr show qos
sacctmgr show event
sacctmgr -i add user new{n} account=a1
sacctmgr -i modify user u1 set maxjobs=2{n}
sacctmgr -i delete user new{n}
scancel {doomed}
* scancel -u u1{n} -t PD
"""

FLURM = """
* flurm explain {pending}
flurm explain {running}
flurm explain {past}
* flurm explain --node g1
* flurm where --gres=gpu:2 -t 60
* flurm balance
flurm balance a1
* flurm balance --statement --csv
flurm wait {done}
flurm update {pending} --retry=2
flurm rerun {failed}
flurm web
flurm web --sign-out --user u1
* flurm status
flurm health
* flurm nodes
* flurm scheduler status
* flurm scheduler run-cycle
* flurm report goodput
* flurm report idle
* flurm report efficiency
* flurm report nodes
flurm audit
flurm inspect
* flurm config check
* flurm config plan
flurm config history
flurm config export {work}/export{n}
* flurm accounts plan accounts.cfg
* flurm accounts apply --yes accounts.cfg
flurm budget grant a1 10h --name=extra{n}
flurm budget change a1 extra{n} --amount=20h
flurm budget revoke a1 extra{n}
* flurm budget list
* flurm budget dump
flurm drain
flurm resume
* flurm gpu list
flurm gpu drain g1:{n} --reason=test
flurm gpu resume g1:{n}
flurm cluster status
flurm versions
flurm migrate status
* flurm backup create {work}/backup{n}
* flurm backup verify {work}/backup{n}
* flurm support-bundle {work}/bundle{n}.tar.gz
* flurm log list
* flurm state
"""

# Method, path, and the body of a POST.
HTTP = """
GET /
GET /api/openapi.json
* GET /metrics
GET /health
* GET /api/status
GET /api/cluster/status
* GET /api/scheduler
GET /api/inspect
* GET /api/nodes
GET /api/nodes/g1
* GET /api/nodes/g1/attempts
GET /api/nodes/g1/gpus
* GET /api/gpus
* GET /api/node-health
* GET /api/accounts
* GET /api/balance
* GET /api/statements
* GET /api/budgets
GET /api/v1/federation
GET /api/v1/migration/status
* GET /api/jobs
* GET /api/jobs?user=u0
GET /api/jobs/{pending}
* GET /api/jobs/{pending}/explain
GET /api/jobs/{pending}/script
GET /api/jobs/{pending}/attempts
GET /api/jobs/{real}/usage
GET /api/jobs/{real}/output
* GET /api/explain?user=u0
* GET /api/where
GET /api/wait?jobs={done}
* GET /api/priorities
GET /api/history
GET /api/history?user=u1
GET /api/history/{past}
GET /api/history/{done}/script
GET /api/history/{done}/output
* GET /api/goodput
* GET /api/idle
* GET /api/efficiency
* GET /api/reservations
GET /api/qos
GET /api/licenses
* GET /api/limits?user=u0
GET /api/audit
GET /api/config/versions
GET /api/trends
POST /api/jobs/{pending}/hold {{}}
POST /api/jobs/{pending}/release {{}}
POST /api/jobs/{pending}/retry-options {{"retry":3}}
POST /api/jobs/{failed}/rerun {{}}
POST /api/jobs/{doomed}/cancel {{}}
POST /api/nodes/c1{n}/drain {{"reason":"test"}}
POST /api/nodes/c1{n}/resume {{}}
POST /api/nodes/g2/drain-gpus {{"gpus":"{n}","reason":"test"}}
POST /api/nodes/g2/resume-gpus {{"gpus":"{n}"}}
POST /api/budgets/grant {{"account":"a0","amount":"10h","name":"extra{n}"}}
POST /api/budgets/change {{"account":"a0","amount":"20h","name":"extra{n}"}}
POST /api/budgets/revoke {{"account":"a0","name":"extra{n}"}}
POST /api/budgets/set {{"account":"a0","warn_at":"{n}%"}}
"""
