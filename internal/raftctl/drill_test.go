package raftctl

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/raftactor"
)

// A drill is the group of the guide, with TLS and disks, in which one event of TestWhatIf
// happens. Members 1 to 3 are founders.
type drill struct {
	*testing.T
	dir          string
	options      map[int]*raftactor.Options
	members      map[int]*list
	acknowledged []string

	mu   sync.Mutex
	seen strings.Builder // log records, problems and errors; guarded by mu
}

func newDrill(t *testing.T) *drill {
	d := &drill{
		T: t, dir: t.TempDir(),
		options: map[int]*raftactor.Options{}, members: map[int]*list{},
	}
	d.run("certs certs db1 db2 db3 db4")
	for k, name := range []string{"data", "data2", "data3", "data4"} {
		d.options[k+1] = &raftactor.Options{
			ID: uint64(k + 1), Dir: filepath.Join(d.dir, name),
			TLS:    fmt.Sprint(d.dir, "/certs/db", k+1),
			Logger: hclog.New(&hclog.LoggerOptions{Output: d}),
		}
	}
	d.assignAddresses()
	t.Cleanup(func() { d.stop(slices.Collect(maps.Keys(d.members))...) })
	d.start(1, 2, 3)
	d.propose("first", "second", "third")
	d.expectData()
	return d
}

func (d *drill) assignAddresses() {
	for _, o := range d.options {
		o.Address = freeAddress(d.T)
	}
	for _, o := range d.options {
		o.Founders = fmt.Sprintf("1=%s,2=%s,3=%s", d.options[1].Address, d.options[2].Address,
			d.options[3].Address)
	}
}

func (d *drill) Write(text []byte) (int, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.seen.Write(text)
}

func (d *drill) hasSeen(sign string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return strings.Contains(d.seen.String(), sign)
}

func (d *drill) open(id int) (*list, error) {
	return raftactor.Open(newSystem(), "bank", *d.options[id], add)
}

func (d *drill) start(ids ...int) {
	d.Helper()
	for _, id := range ids {
		v, err := d.open(id)
		must(d.T, err)
		d.members[id] = v
	}
}

func (d *drill) stop(ids ...int) {
	for _, id := range ids {
		fmt.Fprintln(d, d.members[id].Close(context.Background()))
		delete(d.members, id)
	}
}

// lose stops members, and deletes their directories.
func (d *drill) lose(ids ...int) {
	d.stop(ids...)
	for _, id := range ids {
		must(d.T, os.RemoveAll(d.options[id].Dir))
	}
}

// damage stops a member, and damages a command in its log.
func (d *drill) damage(id int, command string) {
	d.stop(id)
	damageEntry(d.T, d.options[id].Dir, command)
	_, err := d.open(id)
	fmt.Fprintln(d, err)
}

// join starts a member with Join instead of Founders.
func (d *drill) join(id int) {
	o := d.options[id]
	o.ID, o.Founders, o.Join = 0, "", d.options[1].Address
	d.start(id)
}

func (d *drill) propose(items ...string) {
	d.Helper()
	propose(d.T, d.members[1], items...)
	d.acknowledged = append(d.acknowledged, items...)
}

// arguments returns a command of the guide with the paths and addresses of the drill.
func (d *drill) arguments(command string) []string {
	isPath := regexp.MustCompile(`^(data|certs|salvaged|restored|bank\.backup)`).MatchString
	args := strings.Fields(command)
	for k, arg := range args {
		if k > 0 && isPath(arg) {
			args[k] = filepath.Join(d.dir, arg)
		} else if arg == "db1:7001" {
			args[k] = d.options[1].Address
		}
	}
	return args
}

func (d *drill) run(command string) {
	d.Helper()
	if code, stdout, stderr := ctl(d.arguments(command)...); code != exitOK {
		d.Fatalf("%s: got code %d\n%s%s", command, code, stdout, stderr)
	}
}

func (d *drill) await(what string, holds func() bool) {
	d.Helper()
	for ctx := withDeadline(d.T); !holds(); time.Sleep(10 * time.Millisecond) {
		if ctx.Err() != nil {
			for _, v := range d.members {
				d.Log(v.Health(d.Context()))
			}
			d.Fatal("timed out waiting for", what)
		}
	}
}

// observe waits until a log or a status shows a sign of the event.
func (d *drill) observe(sign string) {
	d.Helper()
	d.await(sign, func() bool {
		for _, v := range d.members {
			status, _ := v.Status(d.Context())
			fmt.Fprint(d, status.GetProblems())
		}
		return d.hasSeen(sign)
	})
}

// expectData waits until no member has a problem, and wants all acknowledged commands on each.
func (d *drill) expectData() {
	d.Helper()
	for _, v := range d.members {
		d.await("health", func() bool { return v.Health(d.Context()) == nil })
		expectList(d.T, v, d.acknowledged...)
	}
}
