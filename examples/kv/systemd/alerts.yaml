# The rule for app-backup.service, which writes a file after each uploaded backup. Each host needs
# node_exporter with --collector.textfile.directory=/var/lib/prometheus/node-exporter, as on Debian.
# If one Prometheus watches several clusters, copy the rule for each, and select its hosts.
groups:
  - name: app-backup
    rules:
      - alert: BackupTooOld
        expr: >-
          time() - max(node_textfile_mtime_seconds{file=~"(.*/)?app-backup.prom"}) > 27 * 3600
          or absent(node_textfile_mtime_seconds{file=~"(.*/)?app-backup.prom"})
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: No backup has been written and uploaded for more than a day.
          description: Read "journalctl -u app-backup" on each host.
