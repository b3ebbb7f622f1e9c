# Alert rules for Prometheus. They fit any program with raftactor: replace the job "kv" with yours.
# docs/operating/troubleshooting.md explains each kind of problem, and its remedy. One cause can
# lead to several problems: "unless raftactor_problem_effect" leaves the alert to the cause.
#
#   promtool check rules deploy/monitoring/alerts.yaml
groups:
  - name: raftactor
    rules:
      - alert: RaftNoLeader
        expr: max by (namespace, job, group) (raftactor_role) != 3
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: The group {{ $labels.group }} has no leader, and takes no commands.
          description: Start the members that are down. "raftctl status" names them, and the cause.

      # A stalled leader hands over if it can, so the other members are no better. A machine that
      # is behind after a start is not too slow: it is catching up.
      - alert: RaftGroupStalled
        expr: >-
          max by (namespace, job, group) (
            (
              raftactor_problem{kind=~"STALLED|MACHINE_STALLED|STORAGE_STALLED|REPLICATION_STALLED"}
              or raftactor_problem{kind="MACHINE_BEHIND"}
              unless ignoring (kind) raftactor_problem{kind="CATCHING_UP"}
            )
            and ignoring (kind) raftactor_role == 3
          )
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The group {{ $labels.group }} has a leader, but its commands do not finish.
          description: >-
            An apply function, a read or the disks hang, or are too slow. "raftctl status" has the cause.

      # If leaders come, stall and go, neither of the two rules above holds long enough to fire.
      - alert: RaftGroupUnstable
        expr: >-
          avg_over_time((
            max by (namespace, job, group)
            (ALERTS{alertname=~"RaftNoLeader|RaftGroupStalled", alertstate="pending"})
            or 0 * max by (namespace, job, group) (raftactor_role)
          )[2m:5s]) > 0.6
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: Most of the time, the group {{ $labels.group }} has no leader or a stalled one.
          description: Check the network and the disks. "raftctl status" has the cause.

      # A start may take minutes, but the group serves no commands until its leader has caught up.
      - alert: RaftSlowStart
        expr: >-
          max by (namespace, job, group) (
            (raftactor_problem{kind="CATCHING_UP"} unless raftactor_problem_effect)
            and ignoring (kind) raftactor_role == 3
          )
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: The leader of the group {{ $labels.group }} has been catching up for ten minutes.
          description: >-
            It has a long log to apply, or it waits for a voter that is catching up.
            "raftctl status" shows the progress.

      - alert: RaftMemberFailed
        expr: raftactor_problem{kind="STOPPED"}
        labels:
          severity: critical
        annotations:
          summary: Member {{ $labels.member }} of the group {{ $labels.group }} has failed.
          description: The log record "member failed" of {{ $labels.instance }} has the cause.

      # A program may end with its member, as kv does. Then it has no metrics that could show that.
      - alert: RaftProcessDown
        expr: up{job="kv"} == 0 or absent(up{job="kv"})
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: A process of {{ $labels.job }} is down, or Prometheus cannot reach it.
          description: Read the end of the log of {{ $labels.instance }}, and start it again.

      - alert: RaftDiverged
        expr: max by (namespace, job, group) (raftactor_problem{kind="DIVERGED"})
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The members of the group {{ $labels.group }} have different states or results.
          description: Restart no member, and take no snapshot, before you have read "raftctl status".

      # The problem outlasts its cause by up to a minute, and a recovery may cause it for a moment.
      - alert: RaftGroupConflict
        expr: max by (namespace, job, group) (raftactor_problem{kind="GROUP_CONFLICT"})
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: The group {{ $labels.group }} has met another of its name, or has lost commands.
          description: Keep all directories. "raftctl status" names the members, and the remedy.

      # The groups of a process share its disk.
      - alert: RaftDiskFull
        expr: max by (namespace, job, instance) (raftactor_problem{kind="DISK_FULL", disk!="other"})
        labels:
          severity: critical
        annotations:
          summary: The disk of {{ $labels.instance }} is full, and its members refuse commands.
          description: Enlarge the volume, or delete files of other programs. Never delete files of the store.

      - alert: RaftDiskNearlyFull
        expr: >-
          max by (namespace, job, instance)
          (raftactor_problem{kind="DISK_NEARLY_FULL"} unless raftactor_problem_effect)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The disk of {{ $labels.instance }} is nearly full.
          description: Enlarge the volume before the members have to refuse commands.

      # A job in which no group has followers is not meant to survive a loss.
      - alert: RaftNoSpareVoter
        expr: >-
          min by (namespace, job, group) (raftactor_voters_spare) < 1
          and on (namespace, job)
          count by (namespace, job) (raftactor_peer_lag)
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The group {{ $labels.group }} stops if it loses one more voter.
          description: >-
            A voter is missing, stalled, far behind or cut off from another. raftctl status names it.
            Stop no other process until it works. If the group has only one member, as after a
            restore, open it in the other processes.

      - alert: RaftMemberProblem
        expr: >-
          count by (namespace, job, instance, kind) (
            raftactor_problem{kind!~"STOPPED|DIVERGED|GROUP_CONFLICT|DISK_FULL|DISK_NEARLY_FULL"}
            unless raftactor_problem_effect
          )
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} members at {{ $labels.instance }} have the problem {{ $labels.kind }}."
          description: '"raftctl status --all" names the groups, and the remedy.'

      # The problems of a slow disk or machine come and go, so the rule above never fires for them.
      - alert: RaftMemberSlow
        expr: >-
          count_over_time((
            count by (namespace, job, instance) (ALERTS{
              alertname="RaftMemberProblem", alertstate="pending",
              kind=~"STALLED|MACHINE_STALLED|MACHINE_BEHIND|STORAGE_STALLED|REPLICATION_STALLED"
            })
          )[15m:15s]) > 14
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: Members at {{ $labels.instance }} are stalled or behind again and again.
          description: A disk, an apply function or the network is too slow. "raftctl status --all" has the cause.

      - alert: RaftLeaderChangesOften
        expr: max by (namespace, job, group) (increase(raftactor_leader_changes_total[15m])) > 10
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The group {{ $labels.group }} has had more than ten leaders in 15 minutes.
          description: Its members, their disks or the network are overloaded.

      - alert: RaftOverloaded
        expr: >-
          sum by (namespace, job, group) (rate(raftactor_rejections_total{code="OVERLOADED"}[5m])) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The group {{ $labels.group }} gets more requests than it can handle.
          description: Send fewer requests, or make the apply function faster.

      - alert: RaftShortOfCPU
        expr: rate(raftactor_timeouts_delay_seconds_total[5m]) > 0.25
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is short of CPU, so its timeouts and failovers take longer."
          description: Give the process more CPU, or move groups to other processes.

      # Without GOMEMLIMIT, the heap doubles between two collections, so half of the limit counts.
      - alert: RaftMemoryNearlyFull
        expr: >-
          raftactor_memory_live_bytes
            / ignoring (source) raftactor_memory_limit_bytes{source="GOMEMLIMIT"} > 0.8
          or raftactor_memory_live_bytes
            / ignoring (source) raftactor_memory_limit_bytes{source="container"} > 0.4
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is near its memory limit, which would end all members at once."
          description: Give all members more memory and set GOMEMLIMIT to 80 % of it, or shrink the state.

      # A certificate of a day never has two weeks left. Its last quarter shows a missed renewal.
      - alert: RaftCertificateExpires
        expr: >-
          raftactor_tls_expiry_seconds < 14 * 24 * 3600
          unless raftactor_tls_expiry_seconds >= raftactor_tls_lifetime_seconds / 4
        labels:
          severity: warning
        annotations:
          summary: The certificate of {{ $labels.instance }} has {{ $value | humanizeDuration }} left.
          description: Renew it. The process reads the new files without a restart.
