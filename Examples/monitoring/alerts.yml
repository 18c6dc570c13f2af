# Alerts for one cluster. Those about the whole cluster have no label `instance`, so they continue with a new leader.
groups:
  - name: reeve
    rules:
      - alert: ReeveNoLeader
        expr: absent(reeve_master_leader == 1)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No master leads. Running tasks continue. Check etcd and the logs of the masters."
      - alert: ReeveMasterDown
        expr: up{job="reeve"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The master {{ $labels.instance }} doesn't answer. Restart or replace it."
      - alert: ReeveLeaderChanges
        expr: max(reeve_master_term) - max(reeve_master_term offset 30m) > 3
        labels: {severity: warning}
        annotations:
          summary: "The leader changes often. Check the links to etcd, or use a longer lease."
      - alert: ReeveStandbyBehind
        expr: count(reeve_master_leader == 0) > (count(reeve_master_behind < 1000) or 0 * count(reeve_master_leader == 1))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A standby doesn't keep up with the journal. Run `reeve masters`, and check its link to etcd."
      - alert: ReeveMasterImpaired
        expr: max by (master, part) (reeve_master_impaired) == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.part }} of the master {{ $labels.master }} is impaired. Read its log."
      - alert: ReeveBackupMissing
        expr: max(max_over_time(reeve_backup_timestamp_seconds[1d])) == 0
        for: 30m
        labels: {severity: info}
        annotations:
          summary: "The cluster may have backups only on its master's disk. Run `reeve store save` to another disk each day."
      - alert: ReeveBackupOld
        expr: time() - (max(max_over_time(reeve_backup_timestamp_seconds[1d])) != 0) > 26 * 3600
        labels: {severity: warning}
        annotations:
          summary: "The last backup is more than 26 hours old. Check the timer that runs `reeve store save`."
      - alert: ReeveStoreFull
        expr: max(reeve_store_full) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Jobs are rejected. Free space on the leader's disk or in etcd."
      - alert: ReeveStoreFilling
        expr: reeve_store_bytes{state="used"} / ignoring (state) sum without (state) (reeve_store_bytes) > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.store }} of {{ $labels.instance }} is more than 80 % full. Free space, or enlarge it."
      - alert: ReeveJournalSlow
        expr: histogram_quantile(0.99, sum by (le) (rate(reeve_journal_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Submissions and starts wait for the journal. Check the leader's disk or etcd."
      - alert: ReeveJobsRejected
        expr: sum by (reason) (increase(reeve_jobs_rejected_total[15m])) > 20
        labels: {severity: info}
        annotations:
          summary: "Many jobs are rejected as {{ $labels.reason }}. The audit file names their users."
      - alert: ReeveTasksWaitLong
        expr: histogram_quantile(0.5, sum by (le) (rate(reeve_task_wait_seconds_bucket[1h]))) > 4 * 3600
        for: 30m
        labels: {severity: info}
        annotations:
          summary: "Most tasks start more than four hours after their submission. Run `reeve explain`."
      - alert: ReeveRackAway
        expr: max(last_over_time(reeve_racks{state="away"}[1m])) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "A rack has no rack scheduler. Run `reeve racks`, and start one."
      - alert: ReeveNodesOutOfService
        expr: max(last_over_time(reeve_nodes{state="out"}[1m])) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Some nodes get no tasks. Run `reeve nodes` to see the reason."
      - alert: ReeveNodesLost
        expr: sum(increase(reeve_attempts_retried_total{reason="node-lost"}[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "Tasks have lost their nodes. Check the network, and the memory of these nodes."
      - alert: ReeveNodeDiskLow
        expr: reeve_node_disk_free_bytes < 5 * 2^30
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has less than 5 GiB free. Run `reeve delete` for old jobs, or lower --keep-finished."
