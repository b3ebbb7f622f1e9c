package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"log/slog"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	client "github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/exporters/prometheus"
	"go.opentelemetry.io/otel/metric/noop"
	"go.opentelemetry.io/otel/sdk/metric"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/waittest"
	"example.com/raftactor/internal/platform/disk"
)

var prometheusProgram = flag.String("prometheus", "", "the `program` of Prometheus")

// A patient is a process with one member, whose apply function and disk can go wrong. The program
// kv has no such faults.
type patient struct {
	t       *testing.T
	system  *actor.ActorSystem
	options raftactor.Options
	metrics *httptest.Server
	volume  *volume
	diary   *raftactor.Value[string, string, int]

	panics, misspells atomic.Bool
}

// newPatients starts the three founders of a group.
func newPatients(t *testing.T) (all []*patient) {
	debug.SetMemoryLimit(1 << 40) // without a limit, its metric is missing
	certs, founders := certificates(t, "kv1", "kv2", "kv3"), ""
	for id := range 3 {
		founders += fmt.Sprintf("%d=%s,", id+1, localAddress(t))
	}
	otel.SetMeterProvider(noop.NewMeterProvider()) // each member has its own provider
	for id := range uint64(3) {
		registry := client.NewRegistry()
		exporter, err := prometheus.New(prometheus.WithRegisterer(registry))
		check(t, err)
		p := &patient{t: t, options: raftactor.Options{
			ID: id + 1, Founders: founders, TLS: fmt.Sprint(certs, "/kv", id+1),
		}}
		p.system = actor.NewActorSystem(
			actor.WithMetricProviders(metric.NewMeterProvider(metric.WithReader(exporter))),
			actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
				return slog.New(slog.DiscardHandler)
			}))
		p.metrics = httptest.NewServer(promhttp.HandlerFor(registry, promhttp.HandlerOpts{}))
		p.replaceDisk()
		p.open()
		t.Cleanup(p.metrics.Close)
		all = append(all, p)
	}
	return all
}

func (p *patient) replaceDisk() {
	v := &volume{dir: p.t.TempDir()}
	v.size.Store(4 << 20)
	disk.Mount(v.dir, v)
	p.t.Cleanup(func() { disk.Unmount(v.dir) })
	p.volume, p.options.Dir = v, v.dir
}

func (p *patient) open() {
	diary, err := raftactor.Open(p.system, "diary", p.options, p.apply)
	check(p.t, err)
	p.t.Cleanup(func() { diary.Close(context.Background()) })
	p.diary = diary
}

func (p *patient) apply(diary *string, text string) (int, error) {
	if p.panics.Load() {
		panic("a bug")
	}
	if *diary += text; p.misspells.Load() {
		*diary += "!"
	}
	return len(*diary), nil
}

func (p *patient) close() { p.diary.Close(p.t.Context()) }

func (p *patient) write(bytes int) error {
	ctx, cancel := context.WithTimeout(p.t.Context(), 30*time.Second)
	defer cancel()
	_, err := p.diary.Propose(ctx, strings.Repeat("x", bytes))
	return err
}

// A volume is a [disk.Disk] of a certain size, which a store must not exceed by itself.
type volume struct {
	dir  string
	size atomic.Int64
}

func (*volume) Rename(oldPath, newPath string) error { return os.Rename(oldPath, newPath) }

func (*volume) Change(int64) error { return nil }

func (*volume) Sync() error { return nil }

func (v *volume) Space() (totalBytes, freeBytes int64) {
	totalBytes = v.size.Load()
	freeBytes = totalBytes
	_ = filepath.Walk(v.dir, func(_ string, file fs.FileInfo, err error) error {
		if err == nil { // otherwise it was just deleted
			freeBytes -= file.Size()
		}
		return nil
	})
	return totalBytes, max(freeBytes, 0)
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestAlertsFireAndEnd(t *testing.T) {
	if *prometheusProgram == "" {
		t.Skip("needs -prometheus")
	}
	checkAlertTimes(t)
	p := newPatients(t)
	server := startPrometheus(t, p)
	check(t, p[0].write(1))
	server.awaitSeries("raftactor_voters_spare == 1")
	server.awaitAlerts()

	p[2].close()
	server.awaitAlerts("RaftNoSpareVoter", "RaftMemberProblem")
	p[1].close()
	server.awaitAlerts("RaftNoLeader")
	p[1].open()
	p[2].open()
	server.awaitAlerts()

	var reads sync.WaitGroup
	release := make(chan struct{})
	for _, each := range p {
		reads.Add(1)
		go each.diary.Read(t.Context(), func(*string) {
			reads.Done()
			<-release
		})
	}
	reads.Wait()
	go p[0].write(1)
	server.awaitAlerts("RaftGroupStalled")
	close(release)
	server.awaitAlerts()

	p[2].panics.Store(true)
	check(t, p[0].write(1))
	server.awaitAlerts("RaftMemberFailed")
	p[2].panics.Store(false)
	p[2].open()
	server.awaitAlerts()

	p[2].misspells.Store(true)
	check(t, p[0].write(1))
	server.awaitAlerts("RaftDiverged")
	p[2].close()
	p[2].misspells.Store(false)
	p[2].replaceDisk()
	p[2].open()
	server.awaitAlerts()

	for _, each := range p {
		each.close()
	}
	own := p[2].options
	p[2].options.Dir, p[2].options.Founders = t.TempDir(), strings.Split(own.Founders, ",")[2]
	p[2].open() // it founds a group of its own, at the address of a member
	check(t, p[2].write(1))
	p[0].open()
	p[1].open()
	server.awaitAlerts("RaftGroupConflict")
	p[2].close()
	p[2].options = own
	p[2].open()
	server.awaitAlerts()

	err := p[0].write(1)
	for k := 0; k < 1000 && err == nil; k++ {
		err = p[0].write(30 << 10)
	}
	if !errors.Is(err, raft.ErrNoSpace) {
		t.Fatalf("filling the disks: got %v, want ErrNoSpace", err)
	}
	server.awaitAlerts("RaftDiskFull")
	for _, each := range p {
		each.volume.size.Store(1 << 30)
	}
	server.awaitAlerts()
	check(t, p[0].write(1))

	variables := strings.NewReplacer("$job", "kv", "$group", ".+", "$__rate_interval", "1m")
	for _, query := range dashboardQueries(t) {
		server.awaitSeries(variables.Replace(query))
	}
	p[2].metrics.Close()
	server.awaitAlerts("RaftProcessDown")
}

// acceptHeaders are those of a scrape. An exporter may choose its names by them.
var acceptHeaders = map[string]string{
	"Prometheus 2": "application/openmetrics-text;version=1.0.0;q=0.5," +
		"application/openmetrics-text;version=0.0.1;q=0.4,text/plain;version=0.0.4;q=0.3,*/*;q=0.2",
	"Prometheus 3": "application/openmetrics-text;version=1.0.0;escaping=allow-utf-8;q=0.6," +
		"application/openmetrics-text;version=0.0.1;q=0.5," +
		"text/plain;version=1.0.0;escaping=allow-utf-8;q=0.4," +
		"text/plain;version=0.0.4;q=0.3,*/*;q=0.2",
}

// A query with a wrong name is silent, so it looks as if all were well.
func TestAlertsAndDashboardNameExistingMetrics(t *testing.T) {
	t.Parallel()
	p := newPatients(t)
	check(t, p[0].write(1))
	rules, err := os.ReadFile("../../deploy/monitoring/alerts.yaml")
	check(t, err)
	names := regexp.MustCompile(`raftactor_\w+`).
		FindAllString(string(rules)+strings.Join(dashboardQueries(t), " "), -1)
	p[2].close() // the others have a problem
	unfounded, err := raftactor.Open(p[0].system, "unfounded", p[0].options, p[0].apply)
	check(t, err) // it has no leader, as the effect of another problem
	defer unfounded.Close(context.Background())
	for scraper, accept := range acceptHeaders {
		missing := slices.Clone(names)
		poller.Retry(t, func() error {
			for _, each := range p[:2] {
				_ = each.diary.Remove(t.Context(), 99) // a rejection
				page, request := httptest.NewRecorder(), httptest.NewRequest("GET", "/", nil)
				request.Header.Set("Accept", accept)
				each.metrics.Config.Handler.ServeHTTP(page, request)
				missing = slices.DeleteFunc(missing, func(name string) bool {
					return strings.Contains(page.Body.String(), "\n"+name+"{")
				})
			}
			if len(missing) > 0 {
				return errors.Join(fmt.Errorf("%s does not get %v", scraper, missing),
					p[0].write(1))
			}
			return nil
		})
	}
}

func dashboardQueries(t *testing.T) (queries []string) {
	var dashboard struct {
		Panels []struct{ Targets []struct{ Expr string } }
	}
	text, err := os.ReadFile("../../deploy/monitoring/dashboard.json")
	check(t, errors.Join(err, json.Unmarshal(text, &dashboard)))
	for _, panel := range dashboard.Panels {
		for _, target := range panel.Targets {
			queries = append(queries, target.Expr)
		}
	}
	if len(queries) == 0 {
		t.Fatal("the dashboard has no queries")
	}
	return queries
}

// poller leaves Prometheus and the members time between two requests.
var poller = waittest.Poller{Pause: 200 * time.Millisecond}
