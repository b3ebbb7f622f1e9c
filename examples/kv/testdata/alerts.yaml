# Series for "promtool test rules", and the critical alerts that they cause. The role 3 is the leader's.
rule_files: [../../../deploy/monitoring/alerts.yaml]
evaluation_interval: 10s
tests:
  - name: leaders come, stall and go
    interval: 10s
    input_series:
      - {series: 'up{job="kv"}', values: 1x60}
      - series: raftactor_role{group="g", member="1"}
        values: 3x11 1x1 3x4 1x1 3x4 1x1 3x4 1x1 3x4
      - series: raftactor_problem{group="g", member="1", kind="REPLICATION_STALLED"}
        values: _x12 stale _x2 1x3 stale _x2 1x3 stale _x2 1x3 stale _x2 1x3
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{severity="critical", alertstate="firing"})
        eval_time: 6m
        exp_samples: [{labels: '{alertname="RaftGroupUnstable"}', value: 1}]

  - name: all machines are too slow
    interval: 10s
    input_series:
      - {series: 'up{job="kv"}', values: 1x60}
      - series: raftactor_role{group="g", member="1"}
        values: 3x30
      - series: raftactor_problem{group="g", member="1", kind="MACHINE_BEHIND"}
        values: 1 stale 1 stale 1 stale 1 stale 1 stale 1 stale
      - series: raftactor_problem{group="g", member="1", kind="MACHINE_STALLED"}
        values: stale 1 stale 1 stale 1 stale 1 stale 1 stale 1
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{severity="critical", alertstate="firing"})
        eval_time: 70s
        exp_samples: [{labels: '{alertname="RaftGroupStalled"}', value: 1}]

  - name: a long loss of the leader fires one alert
    interval: 10s
    input_series:
      - {series: 'up{job="kv"}', values: 1x60}
      - series: raftactor_role{group="g", member="1"}
        values: 3x11 1x48
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{severity="critical", alertstate="firing"})
        eval_time: 4m
        exp_samples: [{labels: '{alertname="RaftNoLeader"}', value: 1}]
      - expr: count by (alertname) (ALERTS{severity="critical", alertstate="firing"})
        eval_time: 9m
        exp_samples: [{labels: '{alertname="RaftNoLeader"}', value: 1}]

  - name: a follower is behind
    interval: 10s
    input_series:
      - {series: 'up{job="kv"}', values: 1x60}
      - series: raftactor_role{group="g", member="1"}
        values: 3x60
      - series: raftactor_role{group="g", member="2"}
        values: 1x60
      - series: raftactor_problem{group="g", member="2", kind="MACHINE_BEHIND"}
        values: 1x60
    promql_expr_test:
      - expr: last_over_time(ALERTS{severity="critical", alertstate="firing"}[9m])
        eval_time: 9m
        exp_samples: []

  - name: the leader catches up after a start
    interval: 10s
    input_series:
      - {series: 'up{job="kv"}', values: 1x60}
      - series: raftactor_role{group="g", member="1"}
        values: 1x1 3x58
      - series: raftactor_problem{group="g", member="1", kind="MACHINE_BEHIND"}
        values: 1x50 stale
      - series: raftactor_problem{group="g", member="1", kind="CATCHING_UP"}
        values: 1x50 stale
    promql_expr_test:
      - expr: last_over_time(ALERTS{severity="critical", alertstate="firing"}[9m])
        eval_time: 9m
        exp_samples: []

  - name: the leader never catches up
    interval: 10s
    input_series:
      - {series: 'up{job="kv"}', values: 1x70}
      - series: raftactor_role{group="g", member="1"}
        values: 1x1 3x68
      - series: raftactor_problem{group="g", member="1", kind="MACHINE_BEHIND"}
        values: 1x70
      - series: raftactor_problem{group="g", member="1", kind="CATCHING_UP"}
        values: 1x70
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{severity="critical", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{alertname="RaftSlowStart"}', value: 1}]

  - name: a stall and an election pass
    interval: 10s
    input_series:
      - {series: 'up{job="kv"}', values: 1x60}
      - series: raftactor_role{group="g", member="1"}
        values: 3x4 1x1 3x53
      - series: raftactor_problem{group="g", member="1", kind="STORAGE_STALLED"}
        values: 1x4 stale
    promql_expr_test:
      - expr: last_over_time(ALERTS{severity="critical", alertstate="firing"}[9m])
        eval_time: 9m
        exp_samples: []

  - name: the problems of a slow member come and go, unlike those of one that hangs or recovers
    interval: 1m
    input_series:
      - {series: 'up{job="kv"}', values: 1x45}
      - series: raftactor_problem{instance="slow", kind="STORAGE_STALLED"}
        values: 1x3 stale _x5 1x3 stale _x5 1x3 stale _x5 1x3 stale _x5 1x3 stale _x5
      - series: raftactor_problem{instance="hangs", kind="STORAGE_STALLED"}
        values: 1x45
      - series: raftactor_problem{instance="recovers", kind="STORAGE_STALLED"}
        values: 1x8 stale
      - series: raftactor_problem{instance="recovers", kind="MACHINE_BEHIND"}
        values: _x9 1x3 stale
    promql_expr_test:
      - expr: count by (alertname, instance) (last_over_time(ALERTS{alertstate="firing"}[45m]))
        eval_time: 45m
        exp_samples:
          - {labels: '{alertname="RaftMemberSlow", instance="slow"}', value: 1}
          - {labels: '{alertname="RaftMemberProblem", instance="hangs"}', value: 1}

  - name: a restored group stays on one voter, beside a group with followers
    interval: 1m
    input_series:
      - {series: 'raftactor_voters_spare{job="kv", group="whole"}', values: 1x15}
      - {series: 'raftactor_peer_lag{job="kv", group="whole"}', values: 0x15}
      - {series: 'raftactor_voters_spare{job="kv", group="restored"}', values: 0x15}
      - {series: 'raftactor_voters_spare{job="single", group="alone"}', values: 0x15}
    promql_expr_test:
      - expr: count by (group) (ALERTS{alertname="RaftNoSpareVoter", alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{group="restored"}', value: 1}

  - name: certificates of a day and of a year, and one of a process that exports no lifetime
    interval: 1m
    input_series:
      - {series: 'raftactor_tls_expiry_seconds{instance="day-new"}', values: 86000}
      - {series: 'raftactor_tls_lifetime_seconds{instance="day-new"}', values: 86400}
      - {series: 'raftactor_tls_expiry_seconds{instance="day-late"}', values: 21000}
      - {series: 'raftactor_tls_lifetime_seconds{instance="day-late"}', values: 86400}
      - {series: 'raftactor_tls_expiry_seconds{instance="day-expired"}', values: "-60"}
      - {series: 'raftactor_tls_lifetime_seconds{instance="day-expired"}', values: 86400}
      - {series: 'raftactor_tls_expiry_seconds{instance="year-early"}', values: 1300000}
      - {series: 'raftactor_tls_lifetime_seconds{instance="year-early"}', values: 31536000}
      - {series: 'raftactor_tls_expiry_seconds{instance="year-late"}', values: 1200000}
      - {series: 'raftactor_tls_lifetime_seconds{instance="year-late"}', values: 31536000}
      - {series: 'raftactor_tls_expiry_seconds{instance="older"}', values: 1200000}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="RaftCertificateExpires", alertstate="firing"})
        eval_time: 1m
        exp_samples:
          - {labels: '{instance="day-late"}', value: 1}
          - {labels: '{instance="day-expired"}', value: 1}
          - {labels: '{instance="year-late"}', value: 1}
          - {labels: '{instance="older"}', value: 1}

  - name: a full disk raises one alert, although it causes other problems
    interval: 1m
    input_series:
      - {series: 'up{job="kv"}', values: 1x15}
      - {series: 'raftactor_role{group="g"}', values: 3x15}
      - {series: 'raftactor_problem{group="g", kind="DISK_FULL"}', values: 1x15}
      - {series: 'raftactor_problem{group="g", kind="DISK_NEARLY_FULL"}', values: 1x15}
      - {series: 'raftactor_problem{group="g", kind="SNAPSHOT_FAILED"}', values: 1x15}
      - {series: 'raftactor_problem{group="g", kind="CATCHING_UP"}', values: 1x15}
      - {series: 'raftactor_problem_effect{group="g", kind="DISK_NEARLY_FULL"}', values: 1x15}
      - {series: 'raftactor_problem_effect{group="g", kind="SNAPSHOT_FAILED"}', values: 1x15}
      - {series: 'raftactor_problem_effect{group="g", kind="CATCHING_UP"}', values: 1x15}
      - {series: 'raftactor_problem{instance="other", kind="DISK_NEARLY_FULL"}', values: 1x15}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS)
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="RaftDiskFull"}', value: 1}
          - {labels: '{alertname="RaftDiskNearlyFull", instance="other"}', value: 1}

  - name: the heap has less room below a container's limit than below GOMEMLIMIT
    interval: 10s
    input_series:
      - {series: 'raftactor_memory_live_bytes{instance="near"}', values: 85x30}
      - {series: 'raftactor_memory_limit_bytes{instance="near", source="GOMEMLIMIT"}', values: 100x30}
      - {series: 'raftactor_memory_live_bytes{instance="ample"}', values: 50x30}
      - {series: 'raftactor_memory_limit_bytes{instance="ample", source="GOMEMLIMIT"}', values: 100x30}
      - {series: 'raftactor_memory_live_bytes{instance="doubling"}', values: 50x30}
      - {series: 'raftactor_memory_limit_bytes{instance="doubling", source="container"}', values: 100x30}
      - {series: 'raftactor_memory_live_bytes{instance="unlimited"}', values: 500x30}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="RaftMemoryNearlyFull", alertstate="firing"})
        eval_time: 3m
        exp_samples: [{labels: '{instance="near"}', value: 1}, {labels: '{instance="doubling"}', value: 1}]
