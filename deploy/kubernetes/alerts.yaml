# The rule for the CronJob of the backups. It needs kube-state-metrics. Replace "kv" with your name.
groups:
  - name: kv-backup
    rules:
      - alert: BackupTooOld
        expr: >-
          time() - (
            kube_cronjob_status_last_successful_time{cronjob="kv-backup"}
            or kube_cronjob_created{cronjob="kv-backup"}
          ) > 26 * 3600
          or absent(kube_cronjob_created{cronjob="kv-backup"})
        for: 10m
        annotations:
          summary: No backup has been written and uploaded for more than a day.
