package proceduretest_test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/platform/parallel"
	"example.com/raftactor/internal/suites/proceduretest"
)

// TestMovingIn moves examples/hashicorp while clients write to the old service. It also
// interrupts the script after each command that changes something.
func TestMovingIn(t *testing.T) {
	if !*every {
		t.Skip("it runs with -every")
	}
	programs := proceduretest.NewPrograms(t)
	programs.Build(t, "oldkv", "examples/hashicorp", "./oldkv")
	programs.Build(t, "newkv", "examples/hashicorp", "./newkv")
	for name, layout := range map[string]proceduretest.Layout{
		"undisturbed": proceduretest.Usual, "unusual": proceduretest.Unusual,
	} {
		t.Run(name, func(t *testing.T) {
			if site, isInside := proceduretest.Enter(t, programs, layout); isInside {
				moveIn(t, site, programs)
			}
		})
	}
	for _, i := range interruptions(t, "move-in") {
		t.Run(i.String(), func(t *testing.T) {
			if site, isInside := proceduretest.Enter(t, programs, proceduretest.Usual); isInside {
				site.Interrupt(i)
				moveIn(t, site, programs)
			}
		})
	}
}

func moveIn(t *testing.T, site *proceduretest.Site, programs proceduretest.Programs) {
	d, hosts := &drill{T: t, Site: site}, proceduretest.Hosts[3:]
	site.Install("newkv")
	for _, host := range hosts {
		dir := site.Path(host, "var/lib/old")
		d.must(os.MkdirAll(dir, 0o700))
		proctest.Start(t, "old "+host,
			exec.Command(programs.Path("oldkv"), append([]string{dir, host}, hosts...)...))
	}
	old := startOldLoad(hosts)
	defer old.stop()
	d.await("the first writes", func() error {
		if count := old.count.Load(); count < 2000 {
			return fmt.Errorf("got %d", count)
		}
		return nil
	})
	d.expectFailure("move-in", "db1 port 8000", "hosts=db4 db5 db6 db1")
	d.await("a write to the old service after a wrong input", func() (err error) {
		for _, host := range hosts {
			if _, err = send(http.MethodPut, host+":8000", "late", "value"); err == nil {
				break
			}
		}
		return err
	})
	site.Run("move-in", "hosts=db4 db5 db6")

	site.Kill("db4") // the only one with the old data
	d.await("a write", func() error {
		_, err := send(http.MethodPut, "db5:8080", "new", "value")
		return err
	})
	old.stop()
	parallel.Each(len(old.acknowledged), 16, func(k int) {
		key := old.acknowledged[k]
		if got, err := send(http.MethodGet, "db6:8080", key, ""); got != "value of "+key {
			t.Errorf("the key %s has %q, %v, want its acknowledged value", key, got, err)
		}
	})
	t.Logf("%d acknowledged writes have moved", len(old.acknowledged))
}

// An oldLoad writes new keys to each member of the old service, also after the move.
type oldLoad struct {
	count atomic.Int64
	stop  func()

	mu           sync.Mutex
	acknowledged []string // guarded by mu, until stop has returned
}

func startOldLoad(hosts []string) *oldLoad {
	l := &oldLoad{}
	var isStopped atomic.Bool
	var running sync.WaitGroup
	for w := range writers * len(hosts) {
		running.Go(func() {
			for n := 0; !isStopped.Load(); n++ {
				l.write(hosts[w%len(hosts)], fmt.Sprint(w, "-", n))
			}
		})
	}
	l.stop = func() {
		isStopped.Store(true)
		running.Wait()
	}
	return l
}

func (l *oldLoad) write(host, key string) {
	if _, err := send(http.MethodPut, host+":8000", key, "value of "+key); err != nil {
		time.Sleep(20 * time.Millisecond) // it does not lead, or is moving
		return
	}
	l.count.Add(1)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.acknowledged = append(l.acknowledged, key)
}

// send sends a request for a key to the old service or the new one.
func send(method, address, key, body string) (string, error) {
	request, err := http.NewRequest(method, "http://"+address+"/keys/"+key, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	reply, err := client.Do(request)
	if err != nil {
		return "", err
	}
	defer reply.Body.Close()
	text, err := io.ReadAll(reply.Body)
	if reply.StatusCode != http.StatusOK {
		return "", fmt.Errorf("%s: %s", address, text)
	}
	return string(text), err
}
