# Alerts for one FLURM cluster, which Prometheus scrapes as the job "flurm".
groups:
  - name: flurm
    rules:
      - alert: FlurmNoLeader
        expr: sum(flurm_consensus_is_leader) == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "No FLURM leader elected"

      - alert: FlurmNodeDown
        expr: max by (job) (flurm_nodes_down) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} FLURM nodes are down"

      - alert: FlurmNodesNotResponding
        expr: max(flurm_nodes_not_responding) > 2 + 0.02 * max(flurm_nodes_total)
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} FLURM nodes are not responding: check their rack and network"

      - alert: FlurmUsersWaiting
        expr: max by (cause) (flurm_users_waiting) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "No job of {{ $value }} users can start; the cause is {{ $labels.cause }}"

      - alert: FlurmNodesDrained
        expr: max(sum by (instance) (flurm_nodes_in_state{state=~"drained|draining"})) > 0.1 * max(flurm_nodes_total)
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} FLURM nodes are drained: see sinfo -R and flurm report nodes"

      - alert: FlurmNodeQuarantined
        expr: max(flurm_nodes_quarantined) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} FLURM nodes are in quarantine: see flurm report nodes"

      - alert: FlurmGpuQuarantined
        expr: max(flurm_gpus_quarantined) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} GPUs are in quarantine: see flurm report nodes"

      - alert: FlurmGpuSuspect
        expr: max(flurm_gpus_suspect) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} GPUs keep failing jobs: see flurm report nodes"

      - alert: FlurmNodeSuspect
        expr: max(flurm_nodes_suspect) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} FLURM nodes fail jobs or checks, and are not in quarantine: see flurm report nodes"

      - alert: FlurmGpusIdleInJobs
        expr: sum(max by (partition) (flurm_partition_idle_allocated_gpus)) > 0.25 * max(flurm_gpus{state="allocated"})
        for: 1h
        labels:
          severity: info
        annotations:
          summary: "{{ $value }} allocated GPUs are idle"

      - alert: FlurmJobBacklog
        expr: max by (job) (flurm_jobs_pending) > 10000
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "High job backlog: {{ $value }} pending jobs"

      - alert: FlurmUnreachable
        expr: max(up{job="flurm"}) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "No FLURM controller is responding"

      - alert: FlurmControllerDown
        expr: up{job="flurm"} == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Controller {{ $labels.instance }} is not responding: see flurm cluster status"

      - alert: FlurmLeaderFlapping
        expr: max(changes(flurm_consensus_term[15m])) > 3
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The leader keeps changing: check the controllers' network and disks"

      - alert: FlurmDiskFilling
        expr: flurm_disk_free_bytes < 2^30 + 2 * flurm_snapshot_bytes
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B of disk space left for the Raft log"

      - alert: FlurmDiskSlow
        expr: max(rate(flurm_disk_write_seconds_sum[5m]) / rate(flurm_disk_write_seconds_count[5m])) > 0.1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Raft log writes take {{ $value | humanizeDuration }} on at least one controller"

      - alert: FlurmJobsFailing
        expr: max(increase(flurm_jobs_failed[15m])) > 20 + max(increase(flurm_jobs_completed[15m]))
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Most jobs are failing: check for a faulty node or file system"

      - alert: FlurmAccountingDown
        expr: max(flurm_accounting_disconnected) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The accounting daemon is unreachable; records are being queued"

      - alert: FlurmAccountingLoss
        expr: max(increase(flurm_accounting_records_refused_total[1h]) + increase(flurm_accounting_records_dropped_total[1h])) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Accounting records were rejected or dropped: see flurm status"

      - alert: FlurmJobCompletionLoss
        expr: max(increase(flurm_job_completion_records_lost_total[1h])) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Job completion records were rejected or dropped: see the jobcomp events in the leader's log"

      # Before the first backup, the time counts from the start of the controller that has run longest.
      - alert: FlurmBackupOld
        expr: time() - (max(flurm_last_backup_time_seconds > 0) or min(flurm_controller_start_time_seconds)) > 2 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "No backup of the state was written for {{ $value | humanizeDuration }}: see flurm-backup.timer"

      - alert: FlurmDraining
        expr: max(flurm_draining) > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "Job submission is disabled: run flurm resume to enable it"

      - alert: FlurmSiblingUnreachable
        expr: max by (sibling) (flurm_federation_sibling_reachable) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Cluster {{ $labels.sibling }} is unreachable: see flurm federation status"

      - alert: FlurmNotHealthy
        expr: max(flurm_health_problems) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The cluster is not healthy: see flurm health"
