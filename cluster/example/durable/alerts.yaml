# Alert rules for a cluster with durable grains, for Prometheus. Use them beside those for the raft
# groups in deploy/monitoring/alerts.yaml. provider.Status and the admin page name each cause.
#
#   promtool test rules cluster/example/durable/testdata/alerts.yaml
groups:
  - name: raftactor-durable
    rules:
      - alert: DurablePartitionLacksCopies
        expr: >-
          max by (namespace, job, cluster, partition) (raftactor_cluster_durable_copies) < 3
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: Partition {{ $labels.partition }} has only {{ $value }} replicas in running processes.
          description: Start the process that is away, or a new one. Stop no other process until then.

      - alert: DurableMemoryNearlyFull
        expr: >-
          raftactor_cluster_durable_stored_bytes / raftactor_cluster_durable_stored_limit_bytes >= 0.6
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The durable grains in {{ $labels.instance }} have used most of their room.
          description: Raise the process's limit on memory, add processes, or delete grains.

      - alert: DurableMemoryFull
        expr: raftactor_cluster_durable_stored_bytes >= raftactor_cluster_durable_stored_limit_bytes
        labels:
          severity: critical
        annotations:
          summary: The durable grains in {{ $labels.instance }} cannot grow any more.
          description: Raise the process's limit on memory, add processes, or delete grains.

      - alert: DurableMessagesWait
        expr: >-
          max by (namespace, job, cluster) (raftactor_cluster_durable_waiting_age_seconds) > 60
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Messages or reminders of durable grains have waited for more than a minute.
          description: A grain is slow or fails, or a partition has no leader. See the status.

      - alert: DurableTurnsDiscarded
        expr: >-
          sum by (namespace, job, cluster, kind) (
            rate(raftactor_cluster_durable_turns_discarded_total[5m])
          )
          / sum by (namespace, job, cluster, kind) (rate(raftactor_cluster_durable_turns_total[5m]))
          > 0.05
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: More than 5 % of the turns of the kind {{ $labels.kind }} are discarded.
          description: The log has the cause of each, and the stack of a panic.

      - alert: ClusterProblem
        expr: max by (namespace, job, cluster) (raftactor_cluster_problems) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The cluster {{ $labels.cluster }} has had a problem for ten minutes.
          description: The status names the problem, and its remedy.
