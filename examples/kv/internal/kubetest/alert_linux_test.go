package kubetest

import "testing"

// alertCases have the series of kube-state-metrics, one sample in five minutes for 30 hours.
const alertCases = `
rule_files: [rules.yaml]
evaluation_interval: 5m
tests:
  - interval: 5m
    input_series:
      - series: kube_cronjob_created{cronjob="kv-backup", namespace="daily"}
        values: 0x360
      - series: kube_cronjob_status_last_successful_time{cronjob="kv-backup", namespace="daily"}
        values: 0x287 86400x72
      - series: kube_cronjob_created{cronjob="kv-backup", namespace="failing"}
        values: 0x360
      - series: kube_cronjob_status_last_successful_time{cronjob="kv-backup", namespace="failing"}
        values: 0x360
      - series: kube_cronjob_created{cronjob="kv-backup", namespace="never"}
        values: 0x360
    promql_expr_test:
      - {expr: ALERTS, eval_time: 25h, exp_samples: []}
      - expr: count by (namespace) (ALERTS{alertstate="firing"})
        eval_time: 27h
        exp_samples:
          - {labels: '{namespace="failing"}', value: 1}
          - {labels: '{namespace="never"}', value: 1}
  - interval: 5m
    input_series: []
    promql_expr_test:
      - expr: count(ALERTS{alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{}', value: 1}]
`

// hostAlertCases have the series of node_exporter. One host with a recent backup is enough.
const hostAlertCases = `
rule_files: [rules.yaml]
evaluation_interval: 5m
tests:
  - interval: 5m
    input_series:
      - series: node_textfile_mtime_seconds{instance="db1", file="app-backup.prom"}
        values: 0x720
      - series: node_textfile_mtime_seconds{instance="db2", file="/var/lib/app-backup.prom"}
        values: 0x287 86400x432
    promql_expr_test:
      - {expr: ALERTS, eval_time: 50h, exp_samples: []}
      - expr: count(ALERTS{alertstate="firing"})
        eval_time: 52h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 5m
    input_series: []
    promql_expr_test:
      - expr: count(ALERTS{alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{}', value: 1}]
`

func TestTheAlertFiresWithoutARecentBackup(t *testing.T) {
	if !*every {
		t.Skip("the test needs -every, and promtool")
	}
	needPrograms(t, "promtool")
	for cases, rules := range map[string]string{
		alertCases:     read(t, deploy+"/kubernetes/alerts.yaml"),
		hostAlertCases: read(t, deploy+"/hosts/systemd/alerts.yaml"),
	} {
		dir := t.TempDir()
		write(t, dir+"/rules.yaml", rules)
		write(t, dir+"/cases.yaml", cases)
		run(t, "promtool", "test", "rules", dir+"/cases.yaml")
	}
}
