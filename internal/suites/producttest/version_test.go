package producttest

import (
	"context"
	"errors"
	"fmt"
	"math/big"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

// An operation needs a version. Version 99 has a faulty method.
type operation struct{ Needs uint32 }

func (o *operation) MinVersion() uint32 {
	if o.Needs == 99 {
		panic("faulty")
	}
	return o.Needs
}

func countOperation(n *int, _ *operation) (int, error) { *n++; return *n, nil }

func TestRollingUpgrade(t *testing.T) {
	simulate(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		dir, members := t.TempDir(), map[uint64]*raftactor.Value[int, *operation, int]{}
		founders := fmt.Sprintf("1=%s,2=%s,3=%s",
			freeAddress(t), freeAddress(t), freeAddress(t))
		start := func(id uint64, version uint32) error {
			if v := members[id]; v != nil {
				must(t, v.Close(ctx))
			}
			v, err := raftactor.Open(newSystem(t), "g", raftactor.Options{
				ID: id, Founders: founders, Insecure: true, Dir: fmt.Sprint(dir, "/", id), Version: version,
			}, countOperation)
			if members[id] = v; err == nil {
				t.Cleanup(func() { v.Close(context.Background()) })
			}
			return err
		}
		expect := func(id uint64, needs uint32, want int) {
			t.Helper()
			if got, err := members[id].Propose(ctx, &operation{needs}); got != want || err != nil {
				t.Fatalf("version %d at member %d: got %d, %v, want %d", needs, id, got, err, want)
			}
		}
		must(t, errors.Join(start(1, 1), start(2, 1), start(3, 1)))
		expect(1, 1, 1)
		must(t, errors.Join(start(1, 2), start(2, 2)))
		expect(1, 1, 2)
		brief, cancel := context.WithTimeout(ctx, 500*time.Millisecond)
		defer cancel()
		if _, err := members[1].Propose(brief, &operation{2}); err == nil {
			t.Fatal("a command of version 2 was applied while a voter has version 1")
		}
		must(t, start(3, 2))
		expect(3, 2, 3)
		must(t, members[3].Read(ctx, func(*int) {}))
		if err := start(3, 1); err == nil || !strings.Contains(err.Error(), "reached version 2") {
			t.Errorf("got %v for a downgrade, want an error with the group's version", err)
		}
		must(t, errors.Join(start(1, 2), start(2, 2)))
		expect(1, 2, 4) // the next leader never hears of the version of member 3
	})
}

func TestFaultyCommandsStopNoMember(t *testing.T) {
	simulate(t, func(t *testing.T) {
		v, err := raftactor.Open(newSystem(t), "g", raftactor.Options{}, countOperation)
		must(t, err)
		defer v.Close(context.Background())
		for want, command := range map[string]*operation{
			"is nil": nil, "panicked: faulty": {99}, "above Options.Version": {1},
		} {
			_, err := v.Propose(t.Context(), command)
			if !errors.Is(err, raft.ErrInvalid) || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want INVALID with %q", err, want)
			}
		}
		must(t, v.Err())
	})
}

// The JSON of these fields does not look like zero.
func TestAReleaseWithUnusedFieldsRollsBack(t *testing.T) {
	simulate(t, func(t *testing.T) {
		type older struct{ Count int }
		type newer struct {
			Count    int
			Deadline time.Time
			ID       [16]byte
			Price    big.Rat
			Limit    int64 `json:",string"`
			Index    struct{ ByName raftactor.Map[string, int] }
		}
		o := raftactor.Options{Dir: t.TempDir()}
		add := func(s *newer, c newer) (int, error) { s.Count += c.Count; return s.Count, nil }
		v := openValue(t, o, add)
		propose(t, v, newer{Count: 1})
		v = restarted(t, v, o, add)
		propose(t, v, newer{Count: 1})
		must(t, v.Snapshot(t.Context()))
		propose(t, v, newer{Count: 1})
		must(t, v.Close(t.Context()))
		old := openValue(t, o, func(s *older, c older) (int, error) { s.Count += c.Count; return s.Count, nil })
		if got := propose(t, old, older{1}); got != 4 {
			t.Errorf("got %d, want 4", got)
		}
	})
}

func TestPlainMessagesCarryTheMinVersion(t *testing.T) {
	withMeta := raftactor.WithMeta[operation]{Command: operation{2}}
	for name, c := range map[string]struct{ got, want string }{
		"a value":   {versionInMessage(t, operation{2}), "2"},
		"a pointer": {versionInMessage(t, &operation{2}), "2"},
		"with Meta": {versionInMessage(t, withMeta), "2"},
		"zero":      {versionInMessage(t, operation{0}), "0"},
		"no method": {versionInMessage(t, 7), "none"},
		"nil":       {versionInMessage(t, (*operation)(nil)), "none"},
		"a panic":   {versionInMessage(t, operation{99}), "none"},
	} {
		if c.got != c.want {
			t.Errorf("%s: got %s, want %s", name, c.got, c.want)
		}
	}
}

func versionInMessage[C any](t *testing.T, command C) string {
	request, err := raftactor.Messages[C, int]{}.Propose(command)
	must(t, err)
	if request.Version == nil {
		return "none"
	}
	return fmt.Sprint(*request.Version)
}
