package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/proxytest"
)

// A prometheusServer is a real one, on loopback.
type prometheusServer struct {
	t       *testing.T
	address string
	started time.Time
}

// startPrometheus has it scrape the processes, with the rules of alerts.yaml. These wait for two
// seconds, and look back for seconds instead of minutes.
func startPrometheus(t *testing.T, processes []*patient) *prometheusServer {
	rules, err := os.ReadFile("../../deploy/monitoring/alerts.yaml")
	check(t, err)
	rules = regexp.MustCompile(`(?m)^( +for:) \w+$`).ReplaceAll(rules, []byte("$1 2s"))
	rules = bytes.ReplaceAll(rules, []byte("m])"), []byte("s])"))
	rules = bytes.ReplaceAll(rules, []byte("[15m:15s]"), []byte("[5s:250ms]"))
	var targets []string
	for _, p := range processes {
		targets = append(targets, p.metrics.Listener.Addr().String())
	}
	config := fmt.Appendf(nil, `
global: {scrape_interval: 500ms, evaluation_interval: 500ms}
rule_files: [alerts.yaml]
scrape_configs: [{job_name: kv, static_configs: [{targets: ["%s"]}]}]
`, strings.Join(targets, `", "`))
	s := &prometheusServer{t: t, address: proxytest.FreeAddress(t), started: time.Now()}
	dir := t.TempDir()
	check(t, os.WriteFile(filepath.Join(dir, "alerts.yaml"), rules, 0o600))
	check(t, os.WriteFile(filepath.Join(dir, "prometheus.yaml"), config, 0o600))
	process := exec.CommandContext(t.Context(), *prometheusProgram, "--log.level=warn",
		"--config.file=prometheus.yaml", "--storage.tsdb.path=data", "--web.listen-address="+s.address)
	process.Dir, process.Stderr = dir, t.Output()
	check(t, process.Start())
	t.Cleanup(func() { _ = process.Wait() }) // the end of the test kills it
	return s
}

// checkAlertTimes runs the rules with their real times on the series of testdata/alerts.yaml.
// promtool comes with Prometheus.
func checkAlertTimes(t *testing.T) {
	program, err := exec.LookPath(*prometheusProgram)
	check(t, err)
	promtool := filepath.Join(filepath.Dir(program), "promtool")
	output, err := exec.Command(promtool, "test", "rules", "testdata/alerts.yaml").CombinedOutput()
	if err != nil {
		t.Fatalf("promtool: %v\n%s", err, output)
	}
}

// query returns the labels of each series that an endpoint of the API finds.
func (s *prometheusServer) query(endpoint string, form url.Values) ([]map[string]string, error) {
	response, err := http.PostForm("http://"+s.address+"/api/v1/"+endpoint, form)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	var reply struct {
		Error string
		Data  struct {
			Result []struct{ Metric map[string]string }
		}
	}
	if err := json.NewDecoder(response.Body).Decode(&reply); err != nil || reply.Error != "" {
		return nil, fmt.Errorf("%s: %s%v", form.Get("query"), reply.Error, err)
	}
	var all []map[string]string
	for _, series := range reply.Data.Result {
		all = append(all, series.Metric)
	}
	return all, nil
}

// awaitSeries waits until a query has had a result at some time.
func (s *prometheusServer) awaitSeries(query string) {
	s.t.Helper()
	poller.Retry(s.t, func() error {
		found, err := s.query("query_range", url.Values{
			"query": {query}, "step": {"1s"},
			"start": {s.started.Format(time.RFC3339)}, "end": {time.Now().Format(time.RFC3339)},
		})
		if err == nil && len(found) == 0 {
			err = fmt.Errorf("%s has no result", query)
		}
		return err
	})
}

// awaitAlerts waits until these alerts fire. Without any, it waits until none fires or is pending,
// except that about the CPU: the test's machine may be busy.
func (s *prometheusServer) awaitAlerts(names ...string) {
	s.t.Helper()
	query := `ALERTS{alertname!="RaftShortOfCPU"}`
	if len(names) > 0 {
		query = `ALERTS{alertstate="firing"}`
	}
	poller.Retry(s.t, func() error {
		alerts, err := s.query("query", url.Values{"query": {query}})
		isSilent := func(name string) bool {
			return !slices.ContainsFunc(alerts, func(labels map[string]string) bool {
				return labels["alertname"] == name
			})
		}
		if err == nil && (slices.ContainsFunc(names, isSilent) || len(names) == 0 && len(alerts) > 0) {
			err = fmt.Errorf("got the alerts %v, want %v", alerts, names)
		}
		return err
	})
	s.t.Logf("after %v: alerts %v", time.Since(s.started).Round(time.Second), names)
}
