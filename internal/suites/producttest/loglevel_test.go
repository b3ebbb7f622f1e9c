package producttest

import (
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
)

func isWarning(record string) bool {
	return strings.Contains(record, " level=WARN ") || strings.Contains(record, " level=ERROR ")
}

// countWarnings counts the warnings and errors that contain a text, in all processes.
func countWarnings(w *simtest.World, text string) *atomic.Int64 {
	count := new(atomic.Int64)
	w.OnLogRecord(func(record string) {
		if isWarning(record) && strings.Contains(record, text) {
			count.Add(1)
		}
	})
	return count
}

func TestAPlannedStopAndALateFounderLogNoWarning(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		warnings, processes := countWarnings(w, ""), w.Processes(3)
		values := reopenSums(t, processes...) // seconds apart
		add(t, values[0], 1)
		for range 3 {
			closeSums(t, values[2])
			time.Sleep(20 * time.Second)
			values[2] = reopenSums(t, processes[2])[0]
			add(t, values[2], 1)
		}
		if got := warnings.Load(); got > 0 {
			t.Errorf("got %d warnings, want none", got)
		}
	})
}

// putBehindProxy gives the address of a process to a proxy with HAProxy's defaults, which accepts
// each connection, and then tries four times to reach its server, a second apart. The proxy ends
// with the process, so restart only the values.
func putBehindProxy(t *testing.T, p *simtest.Process) {
	server := strings.Replace(p.Address, ":7001", ":7101", 1)
	p.Options.Listen = server
	serve := func(in net.Conn) {
		defer in.Close()
		out, err := p.Dial(t.Context(), "tcp", server)
		for retries := 3; err != nil && retries > 0; retries-- {
			time.Sleep(time.Second)
			out, err = p.Dial(t.Context(), "tcp", server)
		}
		if err != nil {
			return
		}
		go func() {
			_, _ = io.Copy(out, in) // until either side closes
			out.Close()
		}()
		_, _ = io.Copy(in, out)
	}
	listener := p.Listener(t, p.Address)
	go func() {
		for in, err := listener.Accept(); err == nil; in, err = listener.Accept() {
			go serve(in)
		}
	}()
}

func TestBehindAProxyOnlySilenceIsAWarning(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		warnings, processes := countWarnings(w, ""), w.Processes(3)
		for _, p := range processes {
			putBehindProxy(t, p)
		}
		values := openSum(t, processes...)
		client := connectSum(t, w, processes...)
		for k, p := range processes {
			add(t, client, 1)
			closeSums(t, values[k])
			add(t, client, 1)
			time.Sleep(20 * time.Second)
			reopened, err := raftactor.Open(p.System, "sum", p.Options, addUp)
			must(t, err)
			defer closeSums(t, reopened)
			time.Sleep(5 * time.Second)
		}
		if got := warnings.Load(); got > 0 {
			t.Errorf("got %d warnings in a rolling restart, want none", got)
		}
		unreachable := countWarnings(w, "peer is unreachable")
		processes[2].Silence()
		if time.Sleep(10 * time.Second); unreachable.Load() == 0 {
			t.Error("got no warning about a silent host")
		}
	})
}

// A deletion first removes the members, which cannot tell that from an operator's removal.
func TestADeletionLogsNoWarning(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		warnings, processes := countWarnings(w, ""), w.Processes(3)
		for _, p := range processes {
			p.SetLink(simtest.Link{Delay: time.Millisecond})
			p.Disk.SetSyncTime(3 * time.Millisecond)
		}
		values := openSum(t, processes...)
		add(t, values[0], 1)
		must(t, values[0].Delete(patient(t)))
		time.Sleep(time.Minute)
		if got := warnings.Load(); got > 0 {
			t.Errorf("got %d warnings, want none", got)
		}
	})
}

func TestAnAbsenceThatLastsOrRecursIsAWarning(t *testing.T) {
	const unreachable = "peer is unreachable"
	for name, c := range map[string]struct {
		record string
		play   func(*testing.T, []*simtest.Process)
	}{
		"a founder is late": {"waiting for founders", func(t *testing.T, all []*simtest.Process) {
			reopenSums(t, all[:2]...)
			time.Sleep(35 * time.Second)
		}},
		"a process stays away": {unreachable, func(t *testing.T, all []*simtest.Process) {
			closeSums(t, openSum(t, all...)[2])
			time.Sleep(31 * time.Second)
		}},
		"a process keeps ending": {unreachable, func(t *testing.T, all []*simtest.Process) {
			v := openSum(t, all...)[2]
			for range 5 {
				closeSums(t, v)
				time.Sleep(time.Second)
				v = reopenSums(t, all[2])[0]
				time.Sleep(time.Second)
			}
		}},
		"a removed member keeps running": {"stop it", func(t *testing.T, all []*simtest.Process) {
			client := raft.NewClient(all[0].System, openSum(t, all...)[0].PID())
			defer client.Close()
			must(t, client.RemoveMember(patient(t), 3))
			time.Sleep(35 * time.Second)
		}},
		"a host falls silent": {unreachable, func(t *testing.T, all []*simtest.Process) {
			openSum(t, all...)
			all[2].Silence()
			time.Sleep(10 * time.Second)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				warnings := countWarnings(w, c.record)
				if c.play(t, w.Processes(3)); warnings.Load() == 0 {
					t.Errorf("got no warning %q", c.record)
				}
			})
		})
	}
}

// Empty founders that bootstrap a group beside the restored one are the accident to watch for.
func TestTheFoundersOfARestoredGroupLogNeitherARemovalNorABootstrap(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		processes := w.Processes(3)
		values := openSum(t, processes...)
		dir := restore(t, values[0], 1)
		closeSums(t, values...)
		for _, p := range processes {
			p.Options.Dir = t.TempDir()
		}
		processes[0].Options.Dir = dir
		var alarms atomic.Int64
		w.OnLogRecord(func(record string) {
			if isWarning(record) || strings.Contains(record, "removed") ||
				strings.Contains(record, "group bootstrapped") {
				alarms.Add(1)
				t.Log(record)
			}
		})
		values = reopenSums(t, processes...)
		time.Sleep(10 * time.Second)
		if got := statusOf(t, values[2]); !isVoter(got) || alarms.Load() > 0 {
			t.Errorf("got %d alarming records and the status %v, want none and a voter",
				alarms.Load(), got)
		}
	})
}
