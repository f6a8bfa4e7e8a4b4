# The rules need two labels on each target: job "holdfast", and "cluster" with the name of its cluster.
groups:
  - name: holdfast
    rules:
      # A leader that Prometheus cannot read is not a missing leader, if the other nodes know it.
      - alert: HoldfastNoLeader
        expr: >-
          max by (cluster) (holdfast_leading{job="holdfast"}) == 0 and on (cluster)
          (max by (cluster) (holdfast_leader_known{job="holdfast"}) == 0 or min by (cluster) (up{job="holdfast"}) == 1)
        for: 30s
        labels: { severity: critical }
        annotations: { summary: "No lock can be granted: start the nodes that are down" }
      # A cluster whose targets have vanished is remembered for an hour.
      - alert: HoldfastUnreachable
        expr: >-
          (max by (cluster) (up{job="holdfast"}) or 0 * max by (cluster) (max_over_time(up{job="holdfast"}[1h]))) == 0
          or absent_over_time(up{job="holdfast"}[1h])
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "Prometheus reads no node: all are down, or they refuse its credentials" }
      - alert: HoldfastNodeDown
        expr: up{job="holdfast"} == 0 and on (cluster) max by (cluster) (up{job="holdfast"}) == 1
        for: 1m
        labels: { severity: warning }
        annotations: { summary: "Prometheus cannot read this node: run holdfast doctor" }
      # A pod without a host has no address, so it is no target.
      - alert: HoldfastNodeMissing
        expr: count by (cluster) (up{job="holdfast"}) < max by (cluster) (holdfast_members{job="holdfast"})
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "The cluster has more members than Prometheus has targets: run holdfast doctor" }
      - alert: HoldfastDisk
        expr: >-
          holdfast_disk_bad{job="holdfast"} == 1
          or on (cluster, instance) disk_free_bytes{job="holdfast"} / disk_total_bytes{job="holdfast"} < 0.1
        for: 1m
        labels: { severity: warning }
        annotations: { summary: "The disk of this node is nearly full, or does not accept log entries" }
      - alert: HoldfastStoreFull
        expr: max by (cluster) (holdfast_store_bytes{job="holdfast"} / holdfast_store_limit_bytes{job="holdfast"}) > 0.9
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "New locks will soon be refused: release locks, or raise the heaps and store-mib" }
      - alert: HoldfastShareFull
        expr: >-
          max by (cluster) (holdfast_store_data_ratio{job="holdfast"}) > 0.9
          or max by (cluster) (holdfast_store_principal_ratio{job="holdfast"}) > 0.9
        for: 1m
        labels: { severity: warning }
        annotations: { summary: "New data, or the locks of one principal, will soon be refused: see holdfast cluster limits" }
      # A node gives notice for a quarter of the lifetime of its certificate, but at most for 180 days.
      - alert: HoldfastCertificateExpires
        expr: >-
          holdfast_certificate_expiry_timestamp_seconds{job="holdfast"} - time() < 14 * 86400
          or holdfast_certificate_expiry_timestamp_seconds{job="holdfast"} - time()
          and on (cluster, instance) holdfast_trouble{job="holdfast", kind="CERTIFICATE_EXPIRES"} == 1
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "The certificate of this node expires soon: run holdfast doctor" }
      - alert: HoldfastTokenExpires
        expr: max by (cluster) (holdfast_access_tokens_expiring{job="holdfast"}) > 0
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "An access token expires soon: see holdfast auth list, and replace it" }
      # If Prometheus reads the HTTP port, its own token is suspended too, and it reports the whole cluster as down instead.
      - alert: HoldfastAccessSuspended
        expr: max by (cluster) (holdfast_trouble{job="holdfast", kind="ACCESS_SUSPENDED"}) == 1
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "A restore has suspended the access tokens: run holdfast auth resume" }
      - alert: HoldfastNodeBehind
        expr: >-
          max by (cluster) (holdfast_applied_index{job="holdfast"})
          - on (cluster) group_right holdfast_applied_index{job="holdfast"} > 10000
        for: 2m
        labels: { severity: warning }
        annotations: { summary: "This node does not keep up with the log: check its disk and its network" }
      - alert: HoldfastLeaderChanges
        expr: max by (cluster) (changes(holdfast_raft_term{job="holdfast"}[15m])) > 3
        labels: { severity: warning }
        annotations: { summary: "The leader changes often: disks, machines or the network stall" }
      - alert: HoldfastSlowCommits
        expr: max by (cluster) (histogram_quantile(0.99, rate(holdfast_commit_seconds_bucket{job="holdfast"}[5m]))) > 0.5
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "Log entries take more than half a second: disks or the network are slow" }
      - alert: HoldfastLeasesExpire
        expr: max by (cluster) (rate(holdfast_holds_ended_total{job="holdfast", how="expired"}[10m])) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "Clients die, freeze or do not reach the cluster" }
      # Without a leader, no node is ready, and HoldfastNoLeader says so.
      - alert: HoldfastNodeNotReady
        expr: holdfast_ready{job="holdfast"} == 0 and on (cluster) max by (cluster) (holdfast_leading{job="holdfast"}) == 1
        for: 2m
        labels: { severity: critical }
        annotations: { summary: "This node runs, but cannot answer its clients: run holdfast doctor" }
      - alert: HoldfastPortErrors
        expr: >-
          rate(holdfast_port_errors_total{job="holdfast"}[5m]) > 0.05 * rate(holdfast_port_requests_total{job="holdfast"}[5m])
          and rate(holdfast_port_errors_total{job="holdfast"}[5m]) > 0.01
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "More than 5 % of the requests at this port fail: see holdfast doctor, and the logs of its clients" }
      - alert: HoldfastLongWait
        expr: max by (cluster, protocol) (holdfast_longest_wait_seconds{job="holdfast"}) > 600
        for: 1m
        labels: { severity: warning }
        annotations: { summary: "A client has waited 10 minutes for a lock: holdfast doctor shows a stuck holder or a deadlock" }
      # Leaders, holds within their TTL, and the keys of other protocols are often meant to last long.
      - alert: HoldfastLongHold
        expr: max by (cluster) (holdfast_oldest_hold_seconds{job="holdfast", protocol="holdfast", kind="renewed"}) > 6 * 3600
        for: 1m
        labels: { severity: warning }
        annotations: { summary: "A client has renewed a lock for 6 hours, and may hang: holdfast doctor shows it" }
      # The leader has the newest state. During an election, the last five minutes keep the alert from ending.
      # Each job that Prometheus may read has an alert with its name. One alert without a name stands for all others.
      - alert: HoldfastJobFailed
        expr: >-
          max by (cluster, name) (max_over_time((
          (holdfast_job_failed{job="holdfast"} or on (cluster, instance) holdfast_jobs_failed{job="holdfast"})
          * on (cluster, instance) group_left holdfast_leading{job="holdfast"})[5m:15s])) > 0
        labels: { severity: warning }
        annotations: { summary: "The latest run of {{ or $labels.name \"a job\" }} has failed: holdfast jobs shows it" }
      - alert: HoldfastJobOverdue
        expr: >-
          max by (cluster, name) (max_over_time((
          (holdfast_job_overdue{job="holdfast"} or on (cluster, instance) holdfast_jobs_overdue{job="holdfast"})
          * on (cluster, instance) group_left holdfast_leading{job="holdfast"})[5m:15s])) > 0
        labels: { severity: warning }
        annotations: { summary: "{{ or $labels.name \"A job\" }} is overdue: holdfast jobs shows it" }
      # A node forgets a backup that it has sent when it restarts, so Prometheus remembers it. A new cluster gets two hours.
      - alert: HoldfastBackupOld
        expr: >-
          time() - max by (cluster) (max_over_time(holdfast_backup_last_success_timestamp_seconds{job="holdfast"}[26h]))
          > 26 * 3600 and on (cluster) max by (cluster) (up{job="holdfast"}) == 1
        for: 2h
        labels: { severity: warning }
        annotations: { summary: "No node has made a backup for more than a day: set backup.folder, or run holdfast doctor" }
      - alert: HoldfastBackupFails
        expr: holdfast_trouble{job="holdfast", kind="BACKUP_OLD"} == 1
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "A backup of this node is due, and it cannot make one: run holdfast doctor" }
      - alert: HoldfastBackupNotFetched
        expr: max by (cluster) (holdfast_trouble{job="holdfast", kind="BACKUP_NOT_FETCHED"}) == 1
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "The newest backups exist only on the hosts of the cluster: check the job that fetches them" }
      - alert: HoldfastLogLost
        expr: holdfast_trouble{job="holdfast", kind=~"AUDIT_FAILED|LOG_STALLED"} == 1
        for: 1m
        labels: { severity: warning }
        annotations: { summary: "This node cannot write its log or its audit log: run holdfast doctor" }
