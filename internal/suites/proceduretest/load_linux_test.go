package proceduretest_test

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.com/raftactor/internal/platform/parallel"
	"example.com/raftactor/internal/suites/proceduretest"
)

const (
	// keyCount is enough for each group and partition to have a key.
	keyCount = 64
	writers  = 4
	// patience is the time in which a group has to serve again, also on a busy machine.
	patience = 90 * time.Second
)

// A load appends entries to the lists of the program, at all machines that run. It is the witness
// of the acknowledged data. It is safe for concurrent use.
type load struct {
	t    *testing.T
	site *proceduretest.Site
	// padding is the number of further bytes in each entry.
	padding  atomic.Int64
	sequence atomic.Int64
	stop     func()

	mu           sync.Mutex
	acknowledged []write // guarded by mu
	refusals     []error // guarded by mu
}

// A write is an entry, without its padding, and the key of its list.
type write struct{ key, entry string }

// A refusal is an error that the program has returned. Other errors are those of the connection.
type refusal struct{ error }

var client = &http.Client{
	Timeout: time.Minute, Transport: &http.Transport{DisableKeepAlives: true},
}

func key(k int) string { return fmt.Sprint(k % keyCount) }

func startLoad(t *testing.T, site *proceduretest.Site) *load {
	l := &load{t: t, site: site}
	var isStopped atomic.Bool
	var running sync.WaitGroup
	for range writers {
		running.Go(func() {
			for ; !isStopped.Load(); time.Sleep(20 * time.Millisecond) {
				_ = l.write(key(rand.IntN(keyCount))) // it has recorded the outcome
			}
		})
	}
	l.stop = func() {
		isStopped.Store(true)
		running.Wait()
	}
	t.Cleanup(l.stop)
	return l
}

// call sends a request to the program on a machine.
func call(host, path, body string) (string, error) {
	reply, err := client.Post("http://"+host+":8080"+path, "text/plain", strings.NewReader(body))
	if err != nil {
		return "", err
	}
	defer reply.Body.Close()
	text, err := io.ReadAll(reply.Body)
	if reply.StatusCode != http.StatusOK {
		return "", refusal{fmt.Errorf("%s%s: %s", host, path, text)}
	}
	return string(text), err
}

// write appends a new entry at any machine.
func (l *load) write(key string) error {
	hosts := l.site.Running()
	if len(hosts) == 0 {
		return errors.New("no service runs")
	}
	w := write{key, fmt.Sprint(l.sequence.Add(1))}
	padded := w.entry + strings.Repeat(".", int(l.padding.Load()))
	_, err := call(hosts[rand.IntN(len(hosts))], "/append/"+key, padded)
	l.mu.Lock()
	defer l.mu.Unlock()
	if err == nil {
		l.acknowledged = append(l.acknowledged, w)
	} else if errors.As(err, &refusal{}) {
		l.refusals = append(l.refusals, err)
	}
	return err
}

// writeToAll returns when each list has a further entry.
func (l *load) writeToAll() {
	l.t.Helper()
	l.forEachKey("writing", l.write)
}

// forEachKey repeats a step for each key until it succeeds.
func (l *load) forEachKey(what string, step func(key string) error) {
	l.t.Helper()
	errs, deadline := make([]error, keyCount), time.Now().Add(patience)
	parallel.Each(keyCount, 16, func(k int) {
		errs[k] = repeat(deadline, func() error { return step(key(k)) })
	})
	if errs = slices.DeleteFunc(errs, func(err error) bool { return err == nil }); len(errs) > 0 {
		l.t.Fatalf("%s has failed for %d keys, such as: %v", what, len(errs), errs[0])
	}
}

// repeat returns the error of the last attempt.
func repeat(deadline time.Time, attempt func() error) error {
	for ; ; time.Sleep(100 * time.Millisecond) {
		if err := attempt(); err == nil || time.Now().After(deadline) {
			return err
		}
	}
}

// writes returns the writes that are acknowledged so far, in order.
func (l *load) writes() []write {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.acknowledged)
}

// forget drops the acknowledged writes from one position up to another.
func (l *load) forget(from, to int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.acknowledged = slices.Delete(l.acknowledged, from, to)
}

// takeRefusals returns the refusals since its last call.
func (l *load) takeRefusals() []error {
	l.mu.Lock()
	defer l.mu.Unlock()
	refusals := l.refusals
	l.refusals = nil
	return refusals
}

// read returns how often each entry is in a list.
func read(host, key string) (map[string]int, error) {
	text, err := call(host, "/list/"+key, "")
	return countEntries(text), err
}

func countEntries(text string) map[string]int {
	counts := map[string]int{}
	for entry := range strings.FieldsSeq(text) {
		counts[strings.TrimRight(entry, ".")]++
	}
	return counts
}

// expectWrites wants each acknowledged entry on each machine, and no entry twice. It reads the list
// whose name is the key with a suffix. Only a list with a suffix may be late.
func (l *load) expectWrites(suffix string) {
	l.t.Helper()
	writes := l.writes()
	for _, host := range l.site.Running() {
		l.forEachKey("reading at "+host, func(key string) error {
			counts, err := read(host, key+suffix)
			if err != nil {
				return err
			}
			if err = compare(counts, key, writes); err != nil && suffix == "" {
				l.t.Errorf("at %s: %v", host, err)
				return nil
			}
			return err
		})
	}
}

func compare(counts map[string]int, key string, writes []write) error {
	for entry, count := range counts {
		if count > 1 {
			return fmt.Errorf("the list %s has the entry %s %d times", key, entry, count)
		}
	}
	for _, w := range writes {
		if w.key == key && counts[w.entry] == 0 {
			return fmt.Errorf("the list %s lacks the acknowledged entry %s", key, w.entry)
		}
	}
	return nil
}
