# Series for "promtool test rules". All is well for 5 minutes, wrong for 20, and then well again.
rule_files: [../alerts.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - series: raftactor_cluster_durable_copies{cluster="shop", partition="0"}
        values: 3x5 2x19 3x20
      - series: raftactor_cluster_durable_stored_bytes{cluster="shop"}
        values: 50x5 100x19 50x20
      - series: raftactor_cluster_durable_stored_limit_bytes{cluster="shop"}
        values: 100x46
      - series: raftactor_cluster_durable_waiting_age_seconds{cluster="shop", partition="0"}
        values: 1x5 70x19 1x20
      - series: raftactor_cluster_durable_turns_total{cluster="shop", kind="Cart"}
        values: 0+100x46
      - series: raftactor_cluster_durable_turns_discarded_total{cluster="shop", kind="Cart"}
        values: 0+1x5 15+10x19 205x20
      - series: raftactor_cluster_problems{cluster="shop"}
        values: 0x5 1x19 0x20
    promql_expr_test:
      - {expr: ALERTS, eval_time: 5m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 24m
        exp_samples:
          - {labels: '{alertname="DurablePartitionLacksCopies"}', value: 1}
          - {labels: '{alertname="DurableMemoryNearlyFull"}', value: 1}
          - {labels: '{alertname="DurableMemoryFull"}', value: 1}
          - {labels: '{alertname="DurableMessagesWait"}', value: 1}
          - {labels: '{alertname="DurableTurnsDiscarded"}', value: 1}
          - {labels: '{alertname="ClusterProblem"}', value: 1}
      - {expr: ALERTS, eval_time: 40m, exp_samples: []}
