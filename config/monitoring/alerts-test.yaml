# For "promtool test rules". Each case has two clusters, a and b, and lists all alerts that fire.
rule_files: [alerts.yaml]
tests:
  - name: no node of a knows a leader; the leader of b cannot be read
    interval: 1m
    input_series:
      - { series: 'up{job="holdfast", cluster="a", instance="a1"}', values: 1x30 }
      - { series: 'up{job="holdfast", cluster="a", instance="a2"}', values: 0x30 }
      - { series: 'up{job="holdfast", cluster="b", instance="b1"}', values: 1x30 }
      - { series: 'up{job="holdfast", cluster="b", instance="b2"}', values: 0x30 }
      - { series: 'holdfast_leading{job="holdfast", cluster="a", instance="a1"}', values: 0x30 }
      - { series: 'holdfast_leading{job="holdfast", cluster="b", instance="b1"}', values: 0x30 }
      - { series: 'holdfast_leader_known{job="holdfast", cluster="a", instance="a1"}', values: 0x30 }
      - { series: 'holdfast_leader_known{job="holdfast", cluster="b", instance="b1"}', values: 1x30 }
    promql_expr_test:
      - &firing
        expr: count by (alertname, cluster, severity) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples:
          - { labels: '{alertname="HoldfastNoLeader", cluster="a", severity="critical"}', value: 1 }
          - { labels: '{alertname="HoldfastNodeDown", cluster="a", severity="warning"}', value: 1 }
          - { labels: '{alertname="HoldfastNodeDown", cluster="b", severity="warning"}', value: 1 }
  - name: the leader of a accepts no commands
    interval: 1m
    input_series:
      - { series: 'up{job="holdfast", cluster="a", instance="a1"}', values: 1x30 }
      - { series: 'up{job="holdfast", cluster="a", instance="a2"}', values: 1x30 }
      - { series: 'up{job="holdfast", cluster="b", instance="b1"}', values: 1x30 }
      - { series: 'up{job="holdfast", cluster="b", instance="b2"}', values: 1x30 }
      - { series: 'holdfast_leading{job="holdfast", cluster="a", instance="a1"}', values: 0x30 }
      - { series: 'holdfast_leading{job="holdfast", cluster="a", instance="a2"}', values: 0x30 }
      - { series: 'holdfast_leading{job="holdfast", cluster="b", instance="b1"}', values: 1x30 }
      - { series: 'holdfast_leading{job="holdfast", cluster="b", instance="b2"}', values: 0x30 }
      - { series: 'holdfast_leader_known{job="holdfast", cluster="a", instance="a1"}', values: 1x30 }
      - { series: 'holdfast_leader_known{job="holdfast", cluster="a", instance="a2"}', values: 1x30 }
      - { series: 'holdfast_leader_known{job="holdfast", cluster="b", instance="b1"}', values: 1x30 }
      - { series: 'holdfast_leader_known{job="holdfast", cluster="b", instance="b2"}', values: 1x30 }
    promql_expr_test:
      - <<: *firing
        exp_samples:
          - { labels: '{alertname="HoldfastNoLeader", cluster="a", severity="critical"}', value: 1 }
  - name: two healthy clusters, and another application with a full disk
    interval: 1m
    input_series:
      - { series: 'up{job="holdfast", cluster="a", instance="a1"}', values: 1x30 }
      - { series: 'up{job="holdfast", cluster="b", instance="b1"}', values: 1x30 }
      - { series: 'holdfast_leading{job="holdfast", cluster="a", instance="a1"}', values: 1x30 }
      - { series: 'holdfast_leading{job="holdfast", cluster="b", instance="b1"}', values: 1x30 }
      - { series: 'holdfast_leader_known{job="holdfast", cluster="a", instance="a1"}', values: 1x30 }
      - { series: 'holdfast_leader_known{job="holdfast", cluster="b", instance="b1"}', values: 1x30 }
      - { series: 'disk_free_bytes{job="shop"}', values: 1x30 }
      - { series: 'disk_total_bytes{job="shop"}', values: 100x30 }
    promql_expr_test:
      - <<: *firing
        exp_samples: []
  - name: all nodes of a refuse the scrape
    interval: 1m
    input_series:
      - { series: 'up{job="holdfast", cluster="a", instance="a1"}', values: 0x30 }
      - { series: 'up{job="holdfast", cluster="a", instance="a2"}', values: 0x30 }
      - { series: 'up{job="holdfast", cluster="b", instance="b1"}', values: 1x30 }
      - { series: 'up{job="holdfast", cluster="b", instance="b2"}', values: 1x30 }
    promql_expr_test:
      - <<: *firing
        exp_samples:
          - { labels: '{alertname="HoldfastUnreachable", cluster="a", severity="critical"}', value: 1 }
  - name: Prometheus has no target
    interval: 1m
    input_series:
      - { series: 'up{job="shop"}', values: 1x30 }
    promql_expr_test:
      - <<: *firing
        exp_samples:
          - { labels: '{alertname="HoldfastUnreachable", severity="critical"}', value: 1 }
  - name: a node of a is down
    interval: 1m
    input_series:
      - { series: 'up{job="holdfast", cluster="a", instance="a1"}', values: 1x30 }
      - { series: 'up{job="holdfast", cluster="a", instance="a2"}', values: 0x30 }
      - { series: 'up{job="holdfast", cluster="b", instance="b1"}', values: 1x30 }
      - { series: 'up{job="holdfast", cluster="b", instance="b2"}', values: 1x30 }
    promql_expr_test:
      - <<: *firing
        exp_samples:
          - { labels: '{alertname="HoldfastNodeDown", cluster="a", severity="warning"}', value: 1 }
  - name: a disk of a stalls and is full
    interval: 1m
    input_series:
      - { series: 'up{job="holdfast", cluster="a", instance="a1"}', values: 1x30 }
      - { series: 'up{job="holdfast", cluster="b", instance="b1"}', values: 1x30 }
      - { series: 'holdfast_disk_bad{job="holdfast", cluster="a", instance="a1"}', values: 1x30 }
      - { series: 'holdfast_disk_bad{job="holdfast", cluster="b", instance="b1"}', values: 0x30 }
      - { series: 'disk_free_bytes{job="holdfast", cluster="a", instance="a1"}', values: 9x30 }
      - { series: 'disk_free_bytes{job="holdfast", cluster="b", instance="b1"}', values: 11x30 }
      - { series: 'disk_total_bytes{job="holdfast", cluster="a", instance="a1"}', values: 100x30 }
      - { series: 'disk_total_bytes{job="holdfast", cluster="b", instance="b1"}', values: 100x30 }
    promql_expr_test:
      - <<: *firing
        exp_samples:
          - { labels: '{alertname="HoldfastDisk", cluster="a", severity="warning"}', value: 1 }
  - name: a disk of a is nearly full
    interval: 1m
    input_series:
      - { series: 'up{job="holdfast", cluster="a", instance="a1"}', values: 1x30 }
      - { series: 'up{job="holdfast", cluster="b", instance="b1"}', values: 1x30 }
      - { series: 'holdfast_disk_bad{job="holdfast", cluster="a", instance="a1"}', values: 0x30 }
      - { series: 'holdfast_disk_bad{job="holdfast", cluster="b", instance="b1"}', values: 0x30 }
      - { series: 'disk_free_bytes{job="holdfast", cluster="a", instance="a1"}', values: 9x30 }
      - { series: 'disk_free_bytes{job="holdfast", cluster="b", instance="b1"}', values: 11x30 }
      - { series: 'disk_total_bytes{job="holdfast", cluster="a", instance="a1"}', values: 100x30 }
      - { series: 'disk_total_bytes{job="holdfast", cluster="b", instance="b1"}', values: 100x30 }
    promql_expr_test:
      - <<: *firing
        exp_samples:
          - { labels: '{alertname="HoldfastDisk", cluster="a", severity="warning"}', value: 1 }
  - name: the store of a is nearly full
    interval: 1m
    input_series:
      - { series: 'up{job="holdfast", cluster="a", instance="a1"}', values: 1x30 }
      - { series: 'up{job="holdfast", cluster="b", instance="b1"}', values: 1x30 }
      - { series: 'holdfast_store_bytes{job="holdfast", cluster="a", instance="a1"}', values: 91x30 }
      - { series: 'holdfast_store_bytes{job="holdfast", cluster="b", instance="b1"}', values: 89x30 }
      - { series: 'holdfast_store_limit_bytes{job="holdfast", cluster="a", instance="a1"}', values: 100x30 }
      - { series: 'holdfast_store_limit_bytes{job="holdfast", cluster="b", instance="b1"}', values: 100x30 }
    promql_expr_test:
      - <<: *firing
        exp_samples:
          - { labels: '{alertname="HoldfastStoreFull", cluster="a", severity="critical"}', value: 1 }
  - name: a principal of a has nearly used its share
    interval: 1m
    input_series:
      - { series: 'up{job="holdfast", cluster="a", instance="a1"}', values: 1x30 }
      - { series: 'up{job="holdfast", cluster="b", instance="b1"}', values: 1x30 }
      - { series: 'holdfast_store_data_ratio{job="holdfast", cluster="a", instance="a1"}', values: 0.62x30 }
      - { series: 'holdfast_store_data_ratio{job="holdfast", cluster="b", instance="b1"}', values: 0.89x30 }
      - { series: 'holdfast_store_principal_ratio{job="holdfast", cluster="a", instance="a1"}', values: 0.92x30 }
      - { series: 'holdfast_store_principal_ratio{job="holdfast", cluster="b", instance="b1"}', values: 0.88x30 }
    promql_expr_test:
      - <<: *firing
        exp_samples:
          - { labels: '{alertname="HoldfastShareFull", cluster="a", severity="warning"}', value: 1 }
  - name: a certificate of a expires in 13 days, one of b in 15
    interval: 1m
    input_series:
      - { series: 'up{job="holdfast", cluster="a", instance="a1"}', values: 1x30 }
      - { series: 'up{job="holdfast", cluster="b", instance="b1"}', values: 1x30 }
      - { series: 'holdfast_certificate_expiry_timestamp_seconds{job="holdfast", cluster="a", instance="a1"}', values: 1123200x30 }
      - { series: 'holdfast_certificate_expiry_timestamp_seconds{job="holdfast", cluster="b", instance="b1"}', values: 1296000x30 }
    promql_expr_test:
      - <<: *firing
        exp_samples:
          - { labels: '{alertname="HoldfastCertificateExpires", cluster="a", severity="warning"}', value: 1 }
  - name: a node of a gives notice 80 days before the end of its certificate, one of b does not
    interval: 1m
    input_series:
      - { series: 'up{job="holdfast", cluster="a", instance="a1"}', values: 1x30 }
      - { series: 'up{job="holdfast", cluster="b", instance="b1"}', values: 1x30 }
      - { series: 'holdfast_certificate_expiry_timestamp_seconds{job="holdfast", cluster="a", instance="a1"}', values: 6912000x30 }
      - { series: 'holdfast_certificate_expiry_timestamp_seconds{job="holdfast", cluster="b", instance="b1"}', values: 6912000x30 }
      - { series: 'holdfast_trouble{job="holdfast", cluster="a", instance="a1", kind="CERTIFICATE_EXPIRES"}', values: 1x30 }
      - { series: 'holdfast_trouble{job="holdfast", cluster="b", instance="b1", kind="CERTIFICATE_EXPIRES"}', values: 0x30 }
    promql_expr_test:
      - <<: *firing
        exp_samples:
          - { labels: '{alertname="HoldfastCertificateExpires", cluster="a", severity="warning"}', value: 1 }
  - name: a node of a cannot make its backup, one of b can
    interval: 1m
    input_series:
      - { series: 'up{job="holdfast", cluster="a", instance="a1"}', values: 1x30 }
      - { series: 'up{job="holdfast", cluster="b", instance="b1"}', values: 1x30 }
      - { series: 'holdfast_trouble{job="holdfast", cluster="a", instance="a1", kind="BACKUP_OLD"}', values: 1x30 }
      - { series: 'holdfast_trouble{job="holdfast", cluster="b", instance="b1", kind="BACKUP_OLD"}', values: 0x30 }
    promql_expr_test:
      - <<: *firing
        exp_samples:
          - { labels: '{alertname="HoldfastBackupFails", cluster="a", severity="warning"}', value: 1 }
  - name: the backups of a are not fetched, those of b are
    interval: 1m
    input_series:
      - { series: 'up{job="holdfast", cluster="a", instance="a1"}', values: 1x30 }
      - { series: 'up{job="holdfast", cluster="b", instance="b1"}', values: 1x30 }
      - { series: 'holdfast_trouble{job="holdfast", cluster="a", instance="a1", kind="BACKUP_NOT_FETCHED"}', values: 1x30 }
      - { series: 'holdfast_trouble{job="holdfast", cluster="b", instance="b1", kind="BACKUP_NOT_FETCHED"}', values: 0x30 }
    promql_expr_test:
      - <<: *firing
        exp_samples:
          - { labels: '{alertname="HoldfastBackupNotFetched", cluster="a", severity="warning"}', value: 1 }
  - name: a restore has suspended the principals of a, not those of b
    interval: 1m
    input_series:
      - { series: 'up{job="holdfast", cluster="a", instance="a1"}', values: 1x30 }
      - { series: 'up{job="holdfast", cluster="b", instance="b1"}', values: 1x30 }
      - { series: 'holdfast_trouble{job="holdfast", cluster="a", instance="a1", kind="ACCESS_SUSPENDED"}', values: 1x30 }
      - { series: 'holdfast_trouble{job="holdfast", cluster="b", instance="b1", kind="ACCESS_SUSPENDED"}', values: 0x30 }
    promql_expr_test:
      - <<: *firing
        exp_samples:
          - { labels: '{alertname="HoldfastAccessSuspended", cluster="a", severity="critical"}', value: 1 }
  - name: an access token of a expires soon, none of b
    interval: 1m
    input_series:
      - { series: 'up{job="holdfast", cluster="a", instance="a1"}', values: 1x30 }
      - { series: 'up{job="holdfast", cluster="b", instance="b1"}', values: 1x30 }
      - { series: 'holdfast_access_tokens_expiring{job="holdfast", cluster="a", instance="a1"}', values: 1x30 }
      - { series: 'holdfast_access_tokens_expiring{job="holdfast", cluster="b", instance="b1"}', values: 0x30 }
    promql_expr_test:
      - <<: *firing
        exp_samples:
          - { labels: '{alertname="HoldfastTokenExpires", cluster="a", severity="warning"}', value: 1 }
  - name: a node of a is behind; b has a shorter log
    interval: 1m
    input_series:
      - { series: 'up{job="holdfast", cluster="a", instance="a1"}', values: 1x30 }
      - { series: 'up{job="holdfast", cluster="b", instance="b1"}', values: 1x30 }
      - { series: 'holdfast_applied_index{job="holdfast", cluster="a", instance="a1"}', values: 90000x30 }
      - { series: 'holdfast_applied_index{job="holdfast", cluster="a", instance="a2"}', values: 79000x30 }
      - { series: 'holdfast_applied_index{job="holdfast", cluster="b", instance="b1"}', values: 50x30 }
      - { series: 'holdfast_applied_index{job="holdfast", cluster="b", instance="b2"}', values: 50x30 }
    promql_expr_test:
      - <<: *firing
        exp_samples:
          - { labels: '{alertname="HoldfastNodeBehind", cluster="a", severity="warning"}', value: 1 }
  - name: a elects a leader each minute
    interval: 1m
    input_series:
      - { series: 'up{job="holdfast", cluster="a", instance="a1"}', values: 1x30 }
      - { series: 'up{job="holdfast", cluster="b", instance="b1"}', values: 1x30 }
      - { series: 'holdfast_raft_term{job="holdfast", cluster="a", instance="a1"}', values: 1+1x30 }
      - { series: 'holdfast_raft_term{job="holdfast", cluster="b", instance="b1"}', values: 1x20 2x10 }
    promql_expr_test:
      - <<: *firing
        exp_samples:
          - { labels: '{alertname="HoldfastLeaderChanges", cluster="a", severity="warning"}', value: 1 }
  - name: commits of a are slow
    interval: 1m
    input_series:
      - { series: 'up{job="holdfast", cluster="a", instance="a1"}', values: 1x30 }
      - { series: 'up{job="holdfast", cluster="b", instance="b1"}', values: 1x30 }
      - { series: 'holdfast_commit_seconds_bucket{job="holdfast", cluster="a", instance="a1", le="0.1"}', values: 0x30 }
      - { series: 'holdfast_commit_seconds_bucket{job="holdfast", cluster="b", instance="b1", le="0.1"}', values: 0+60x30 }
      - { series: 'holdfast_commit_seconds_bucket{job="holdfast", cluster="a", instance="a1", le="1.0"}', values: 0+60x30 }
      - { series: 'holdfast_commit_seconds_bucket{job="holdfast", cluster="b", instance="b1", le="1.0"}', values: 0+60x30 }
      - { series: 'holdfast_commit_seconds_bucket{job="holdfast", cluster="a", instance="a1", le="+Inf"}', values: 0+60x30 }
      - { series: 'holdfast_commit_seconds_bucket{job="holdfast", cluster="b", instance="b1", le="+Inf"}', values: 0+60x30 }
    promql_expr_test:
      - <<: *firing
        exp_samples:
          - { labels: '{alertname="HoldfastSlowCommits", cluster="a", severity="warning"}', value: 1 }
  - name: many leases of a expire; b only releases
    interval: 1m
    input_series:
      - { series: 'up{job="holdfast", cluster="a", instance="a1"}', values: 1x30 }
      - { series: 'up{job="holdfast", cluster="b", instance="b1"}', values: 1x30 }
      - { series: 'holdfast_holds_ended_total{job="holdfast", cluster="a", instance="a1", how="expired"}', values: 0+12x30 }
      - { series: 'holdfast_holds_ended_total{job="holdfast", cluster="b", instance="b1", how="expired"}', values: 0+1x30 }
      - { series: 'holdfast_holds_ended_total{job="holdfast", cluster="b", instance="b1", how="released"}', values: 0+600x30 }
    promql_expr_test:
      - <<: *firing
        exp_samples:
          - { labels: '{alertname="HoldfastLeasesExpire", cluster="a", severity="warning"}', value: 1 }
  - name: a target of a vanishes, as that of a pod without a host does
    interval: 1m
    input_series:
      - { series: 'up{job="holdfast", cluster="a", instance="a1"}', values: 1x30 }
      - { series: 'up{job="holdfast", cluster="a", instance="a2"}', values: 1 1 stale }
      - { series: 'up{job="holdfast", cluster="b", instance="b1"}', values: 1x30 }
      - { series: 'holdfast_members{job="holdfast", cluster="a", instance="a1"}', values: 2x30 }
      - { series: 'holdfast_members{job="holdfast", cluster="b", instance="b1"}', values: 1x30 }
    promql_expr_test:
      - <<: *firing
        exp_samples:
          - { labels: '{alertname="HoldfastNodeMissing", cluster="a", severity="warning"}', value: 1 }
  - name: all targets of a vanish
    interval: 1m
    input_series:
      - { series: 'up{job="holdfast", cluster="a", instance="a1"}', values: 1 1 stale }
      - { series: 'up{job="holdfast", cluster="b", instance="b1"}', values: 1x30 }
    promql_expr_test:
      - <<: *firing
        exp_samples:
          - { labels: '{alertname="HoldfastUnreachable", cluster="a", severity="critical"}', value: 1 }
  - name: a follower of a cannot forward, and loses its audit log; b has only a few errors
    interval: 1m
    input_series:
      - { series: 'up{job="holdfast", cluster="a", instance="a1"}', values: 1x30 }
      - { series: 'up{job="holdfast", cluster="a", instance="a2"}', values: 1x30 }
      - { series: 'up{job="holdfast", cluster="b", instance="b1"}', values: 1x30 }
      - { series: 'holdfast_leading{job="holdfast", cluster="a", instance="a1"}', values: 1x30 }
      - { series: 'holdfast_leading{job="holdfast", cluster="b", instance="b1"}', values: 1x30 }
      - { series: 'holdfast_ready{job="holdfast", cluster="a", instance="a1"}', values: 1x30 }
      - { series: 'holdfast_ready{job="holdfast", cluster="a", instance="a2"}', values: 0x30 }
      - { series: 'holdfast_ready{job="holdfast", cluster="b", instance="b1"}', values: 1x30 }
      - { series: 'holdfast_trouble{job="holdfast", cluster="a", instance="a2", kind="AUDIT_FAILED"}', values: 1x30 }
      - { series: 'holdfast_trouble{job="holdfast", cluster="b", instance="b1", kind="DISK_SLOW"}', values: 1x30 }
      - { series: 'holdfast_port_requests_total{job="holdfast", cluster="a", instance="a2", port="redis"}', values: 0+60x30 }
      - { series: 'holdfast_port_errors_total{job="holdfast", cluster="a", instance="a2", port="redis"}', values: 0+60x30 }
      - { series: 'holdfast_port_requests_total{job="holdfast", cluster="b", instance="b1", port="redis"}', values: 0+600x30 }
      - { series: 'holdfast_port_errors_total{job="holdfast", cluster="b", instance="b1", port="redis"}', values: 0+6x30 }
    promql_expr_test:
      - <<: *firing
        exp_samples:
          - { labels: '{alertname="HoldfastNodeNotReady", cluster="a", severity="critical"}', value: 1 }
          - { labels: '{alertname="HoldfastPortErrors", cluster="a", severity="warning"}', value: 1 }
          - { labels: '{alertname="HoldfastLogLost", cluster="a", severity="warning"}', value: 1 }
  - name: a lock of a is stuck; the waits of b are short
    interval: 1m
    input_series:
      - { series: 'up{job="holdfast", cluster="a", instance="a1"}', values: 1x30 }
      - { series: 'up{job="holdfast", cluster="b", instance="b1"}', values: 1x30 }
      - { series: 'holdfast_longest_wait_seconds{job="holdfast", cluster="a", instance="a1", protocol="etcd"}', values: 0+60x30 }
      - { series: 'holdfast_longest_wait_seconds{job="holdfast", cluster="b", instance="b1", protocol="etcd"}', values: 45x30 }
    promql_expr_test:
      - <<: *firing
        exp_samples:
          - { labels: '{alertname="HoldfastLongWait", cluster="a", severity="warning"}', value: 1 }
  - name: a job of a hangs; b has only short jobs, an old leader, a long TTL and an old etcd key
    interval: 1m
    input_series:
      - { series: 'up{job="holdfast", cluster="a", instance="a1"}', values: 1x30 }
      - { series: 'up{job="holdfast", cluster="b", instance="b1"}', values: 1x30 }
      - { series: 'holdfast_oldest_hold_seconds{job="holdfast", cluster="a", instance="a1", protocol="holdfast", kind="renewed"}', values: 21600+60x30 }
      - { series: 'holdfast_oldest_hold_seconds{job="holdfast", cluster="b", instance="b1", protocol="holdfast", kind="renewed"}', values: 3600+60x30 }
      - { series: 'holdfast_oldest_hold_seconds{job="holdfast", cluster="b", instance="b1", protocol="holdfast", kind="election"}', values: 90000+60x30 }
      - { series: 'holdfast_oldest_hold_seconds{job="holdfast", cluster="b", instance="b1", protocol="holdfast", kind="within_ttl"}', values: 90000+60x30 }
      - { series: 'holdfast_oldest_hold_seconds{job="holdfast", cluster="b", instance="b1", protocol="etcd", kind="renewed"}', values: 90000+60x30 }
    promql_expr_test:
      - <<: *firing
        exp_samples:
          - { labels: '{alertname="HoldfastLongHold", cluster="a", severity="warning"}', value: 1 }
  - name: a job of a has failed and one is overdue; only a node of b that is behind believes the same
    interval: 1m
    input_series:
      - { series: 'up{job="holdfast", cluster="a", instance="a1"}', values: 1x30 }
      - { series: 'up{job="holdfast", cluster="b", instance="b1"}', values: 1x30 }
      - { series: 'holdfast_leading{job="holdfast", cluster="a", instance="a1"}', values: 1x30 }
      - { series: 'holdfast_leading{job="holdfast", cluster="b", instance="b1"}', values: 1x30 }
      - { series: 'holdfast_leading{job="holdfast", cluster="b", instance="b2"}', values: 0x30 }
      - { series: 'holdfast_jobs_failed{job="holdfast", cluster="a", instance="a1"}', values: 0x20 1x10 }
      - { series: 'holdfast_jobs_overdue{job="holdfast", cluster="a", instance="a1"}', values: 0x20 2x10 }
      - { series: 'holdfast_jobs_failed{job="holdfast", cluster="b", instance="b1"}', values: 1x10 0x20 }
      - { series: 'holdfast_jobs_overdue{job="holdfast", cluster="b", instance="b1"}', values: 0x30 }
      - { series: 'holdfast_jobs_failed{job="holdfast", cluster="b", instance="b2"}', values: 1x30 }
      - { series: 'holdfast_jobs_overdue{job="holdfast", cluster="b", instance="b2"}', values: 1x30 }
    promql_expr_test:
      - <<: *firing
        exp_samples:
          - { labels: '{alertname="HoldfastJobFailed", cluster="a", severity="warning"}', value: 1 }
          - { labels: '{alertname="HoldfastJobOverdue", cluster="a", severity="warning"}', value: 1 }
  - name: a second failed job has an alert of its own, and so have the jobs that Prometheus may not read
    interval: 1m
    input_series:
      - { series: 'holdfast_leading{job="holdfast", cluster="a", instance="a1"}', values: 1x30 }
      - { series: 'holdfast_jobs_failed{job="holdfast", cluster="a", instance="a1"}', values: 1x20 2x10 }
      - { series: 'holdfast_job_failed{job="holdfast", cluster="a", instance="a1"}', values: 0x30 }
      - { series: 'holdfast_job_failed{job="holdfast", cluster="a", instance="a1", name="monthly"}', values: 1x30 }
      - { series: 'holdfast_job_failed{job="holdfast", cluster="a", instance="a1", name="backup"}', values: _x21 1x10 }
      - { series: 'holdfast_job_overdue{job="holdfast", cluster="a", instance="a1"}', values: 3x30 }
      - { series: 'holdfast_job_overdue{job="holdfast", cluster="a", instance="a1", name="export"}', values: 1x30 }
    promql_expr_test:
      - <<: *firing
        expr: count by (alertname, cluster, name, severity) (ALERTS{alertstate="firing", alertname=~".*Job.*"})
        exp_samples:
          - { labels: '{alertname="HoldfastJobFailed", cluster="a", name="monthly", severity="warning"}', value: 1 }
          - { labels: '{alertname="HoldfastJobFailed", cluster="a", name="backup", severity="warning"}', value: 1 }
          - { labels: '{alertname="HoldfastJobOverdue", cluster="a", name="export", severity="warning"}', value: 1 }
          - { labels: '{alertname="HoldfastJobOverdue", cluster="a", severity="warning"}', value: 1 }
  - name: the last backup of a is 30 hours old; the node of b has restarted since its backup of 10 hours ago
    interval: 4m
    input_series:
      - { series: 'up{job="holdfast", cluster="a", instance="a1"}', values: 1x460 }
      - { series: 'up{job="holdfast", cluster="b", instance="b1"}', values: 1x460 }
      - { series: 'holdfast_backup_last_success_timestamp_seconds{job="holdfast", cluster="a", instance="a1"}', values: 60x460 }
      - { series: 'holdfast_backup_last_success_timestamp_seconds{job="holdfast", cluster="b", instance="b1"}', values: 60x299 72000x20 0x140 }
    promql_expr_test:
      - <<: *firing
        eval_time: 30h
        exp_samples:
          - { labels: '{alertname="HoldfastBackupOld", cluster="a", severity="warning"}', value: 1 }
