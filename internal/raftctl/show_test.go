package raftctl

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/simtest"
)

// A shop has the totals of orders. Its commands are items.
type shop struct {
	Totals raftactor.Map[string, float64]
}

type item struct {
	Order string
	Price float64
}

type shopValue = raftactor.Value[shop, item, float64]

func (s *shop) apply(i item) (float64, error) {
	if i.Price < 0 {
		return 0, errors.New("negative price in " + i.Order)
	}
	total, _ := s.Totals.Get(i.Order)
	s.Totals.Set(i.Order, total+i.Price)
	return i.Price, nil
}

func openShops(t *testing.T, all ...*simtest.Process) (members []*shopValue) {
	t.Helper()
	for _, p := range all {
		v, err := raftactor.Open(p.System, "shop", p.Options, (*shop).apply)
		must(t, err)
		t.Cleanup(func() { _ = v.Close(context.Background()) })
		members = append(members, v)
	}
	return members
}

// buy returns the index of the last item.
func buy(t *testing.T, v *shopValue, items ...item) uint64 {
	t.Helper()
	for _, i := range items {
		if _, err := v.Propose(withDeadline(t), i); i.Price >= 0 {
			must(t, err)
		}
	}
	return uint64(v.WriteIndex())
}

// expectPrinted runs a command that succeeds, and checks its whole output and a part of its notes.
func expectPrinted(t *testing.T, want, wantNote string, args ...string) {
	t.Helper()
	code, out, notes := ctl(args...)
	if code != exitOK || out != want || !strings.Contains(notes, wantNote) {
		t.Errorf("%q: got code %d and\n%s%s\nwant\n%s%s", args, code, out, notes, want, wantNote)
	}
}

func TestShowPrintsTheStateFromEachSource(t *testing.T) {
	for name, isCompressed := range map[string]bool{"plain": false, "compressed": true} {
		simulateAs(t, name, func(t *testing.T) {
			all := simtest.Of(t).Processes(3)
			for _, p := range all {
				p.Options.Compress, p.Options.Version = isCompressed, 7
			}
			members, dir, backups := openShops(t, all...), all[0].Options.Dir, t.TempDir()+"/all"
			huge := item{"b", math.MaxFloat64}
			buy(t, members[0], item{"a\x1b[2J\u202e", 1}, huge, huge)
			const state = `{"Totals":{"a\u001b[2J\u202e":1,"b":"+Inf"}}` + "\n"
			expectPrinted(t, state, `has the group "shop" up to index`, at(all[:1], "show")...)
			if index := membersOf(t, dir)["shop/1"].Snapshot; index != 0 {
				t.Errorf("show has left a snapshot at index %d", index)
			}

			mustCtl(t, at(all, "backup", "--all", backups)...)
			file := filepath.Join(backups, "shop.backup")
			for _, path := range []string{backups, file, gzipped(t, file)} {
				expectPrinted(t, state, "version 7", "show", path)
				expectOutput(t, exitOK, "(last entry at 2000-01-01T00:00:", "verify", path)
				expectOutput(t, exitOK, "Z, version 7)", "verify", path)
				expectOutput(t, exitFailed, "it has: shop", "show", path, "--group", "bank")
			}

			mustCtl(t, at(all[:1], "snapshot", "--group", "shop")...)
			buy(t, members[0], item{"c", 1}, item{"c", 2})
			time.Sleep(time.Minute) // the member records that they are committed
			must(t, members[0].Close(t.Context()))
			before := snapshotOf(t, dir)
			t.Setenv("RAFTCTL_AT", all[1].Address)
			expectPrinted(t, state, "it lacks 2 later commands in", "show", dir)
			if snapshotOf(t, dir) != before {
				t.Error("the store has changed")
			}
			expectPrinted(t, strings.Replace(state, "}", `,"c":3}`, 1), "", "show", "--insecure")
		})
	}
}

// gzipped returns the name of a compressed copy of a file.
func gzipped(t *testing.T, name string) string {
	plain, err := os.ReadFile(name)
	must(t, err)
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, err = w.Write(plain)
	copied := filepath.Join(t.TempDir(), "copy.gz")
	must(t, errors.Join(err, w.Close(), os.WriteFile(copied, packed.Bytes(), 0o600)))
	return copied
}

func TestShowExplainsWhatItCannotPrint(t *testing.T) {
	simulate(t, func(t *testing.T) {
		all := simtest.Of(t).Processes(3)
		members, dir := openShops(t, all...), all[0].Options.Dir
		buy(t, members[0], item{"a", 1})
		openIn(t, all[0], "other")
		time.Sleep(time.Minute) // the members record that it is committed
		for _, m := range members[1:] {
			must(t, m.Close(t.Context()))
		}
		expectOutput(t, exitUsage, "name a path, or running members", "show")
		expectOutput(t, exitUsage, "either the path", at(all, "show", "shop")...)
		expectOutput(t, exitUsage, "either --tls", "show", "--at", all[0].Address)
		expectOutput(t, exitUsage, "has 2 groups: other, shop", "show", dir)
		_, missing := os.Open(dir + "x") // each system has its own words
		expectOutput(t, exitFailed, missing.Error(), "show", dir+"x")
		expectOutput(t, exitFailed, "has no backups (*.backup), and no store", "show", t.TempDir())
		expectOutput(t, exitFailed, "has no snapshot, and only its program can compute the state "+
			"from 1 command:", "show", all[1].Options.Dir)
		expectOutput(t, exitFailed, "raftctl show DIR", at(all, "show", "--group", "shop")...)
		if _, _, notes := ctl(at(all[:1], "show", "--group", "shpo")...); strings.Contains(notes, "DIR") {
			t.Errorf("got %s for a misspelled group", notes)
		}
	})
	damaged := makeStore(t)
	spoil(t, damaged)
	expectOutput(t, exitFailed, "read another member's directory", "show", damaged, "--group", "a")
}

func TestShowGivesTheBytesOfOtherEncodings(t *testing.T) {
	simulate(t, func(t *testing.T) {
		all := simtest.Of(t).Processes(1)
		v, err := raftactor.Open(all[0].System, "name", all[0].Options,
			func(s *wrapperspb.StringValue, i item) (bool, error) { s.Value = i.Order; return true, nil })
		must(t, err)
		defer v.Close(t.Context())
		_, err = v.Propose(withDeadline(t), item{Order: "ann"})
		must(t, err)
		code, out, notes := ctl(at(all, "show")...)
		if code != exitFailed || out != "" || !strings.Contains(notes, "protobuf message; --raw") {
			t.Errorf("got code %d and\n%s%s", code, out, notes)
		}
		want, err := proto.Marshal(wrapperspb.String("ann"))
		must(t, err)
		expectPrinted(t, string(want), "", at(all, "show", "--raw")...)
	})
}

func TestShowReadsAStateOfManyPages(t *testing.T) {
	simulate(t, func(t *testing.T) {
		all := simtest.Of(t).Processes(3)
		openIn(t, all[0], "list")
		openIn(t, all[1], "list")
		large := strings.Repeat("a", 900_000)
		propose(t, openIn(t, all[2], "list"), large, large, large)
		want := `["` + strings.Repeat(large+`","`, 2) + large + `"]` + "\n"
		for k := range all {
			if _, got, notes := ctl(at(all[k:k+1], "show")...); got != want ||
				!strings.Contains(notes, fmt.Sprintf("member %d has", k+1)) {
				t.Errorf("member %d: got %d bytes and %s, want %d", k+1, len(got), notes, len(want))
			}
		}
	})
}

func TestShowAndLogAtAnOutvotedMember(t *testing.T) {
	simulate(t, func(t *testing.T) {
		b := openBoxOffice(t)
		b.stop(0, 1)
		b.start(0, 1)
		b.sell(0)
		time.Sleep(30 * time.Second)
		b.expect(0, exitOK, "members report DIVERGED", "show")
		b.expect(0, exitOK, "members report DIVERGED", "log")
		b.expect(2, exitFailed, "member 3 is outvoted", "backup", "-")
		b.expect(2, exitFailed, "run raftctl snapshot at it, and raftctl show with its dir", "show")
		b.expect(2, exitOK, "1 group", "snapshot", "--all")
		expectPrinted(t, "1\n", "has no later command", "show", b.p[2].Options.Dir)
	})
}

func TestShowAndLogNeedTheRightsOfABackup(t *testing.T) {
	simulate(t, func(t *testing.T) {
		t.Chdir(t.TempDir())
		all := certifiedFounders(t, "db")
		_, closeAll := openSums(t, all...)
		defer closeAll()
		for command, want := range map[string]string{"show": "3\n", "log": "=> 3\n"} {
			args := []string{command, "--at", all[0].Address, "--tls"}
			expectOutput(t, exitOK, want, append(args, "db1")...)
			code, out, notes := ctl(append(args, "client")...)
			if code != exitFailed || out != "" || !strings.Contains(notes, "a member's certificate") {
				t.Errorf("%s: got code %d and\n%s%s", command, code, out, notes)
			}
		}
	})
}
