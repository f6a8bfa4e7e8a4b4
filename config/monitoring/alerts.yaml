groups:
  - name: holdfast
    rules:
      - alert: HoldfastNoLeader
        expr: sum(holdfast_leading) != 1 or absent(holdfast_leading)
        for: 30s
        annotations: { summary: "No lock can be granted: start the nodes that are down" }
      - alert: HoldfastNodeDown
        expr: up{job="holdfast"} == 0
        for: 1m
      - alert: HoldfastDisk
        expr: holdfast_disk_bad == 1 or disk_free_bytes / disk_total_bytes < 0.1
        for: 1m
      - alert: HoldfastStoreFull
        expr: max(holdfast_store_bytes / holdfast_store_limit_bytes) > 0.9
        for: 1m
        annotations: { summary: "New locks will soon be refused: release locks, or raise the heaps and store-mib" }
      - alert: HoldfastNodeBehind
        expr: scalar(max(holdfast_applied_index)) - holdfast_applied_index > 10000
        for: 2m
      - alert: HoldfastLeaderChanges
        expr: max(changes(holdfast_raft_term[15m])) > 3
      - alert: HoldfastSlowCommits
        expr: max(histogram_quantile(0.99, rate(holdfast_commit_seconds_bucket[5m]))) > 0.5
        for: 5m
      - alert: HoldfastLeasesExpire
        expr: max(rate(holdfast_holds_ended_total{how="expired"}[10m])) > 0.1
        for: 10m
        annotations: { summary: "Clients die, freeze or do not reach the cluster" }
