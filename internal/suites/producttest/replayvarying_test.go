package producttest

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
)

// replayDiffers applies the commands 1 and 2, takes a snapshot, applies 3, and restarts with a
// second function. It reports whether the member has a problem with its replay.
func replayDiffers[S, R any](t *testing.T, first, second func(*S, int) (R, error)) (differs bool) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Founder()
		v, err := raftactor.Open(p.System, "g", p.Options, first)
		must(t, err)
		for n := 1; n <= 3; n++ {
			if _, err := v.Propose(patient(t), n); !errors.As(err, new(*raftactor.CommandError)) {
				must(t, err)
			}
			if n == 2 {
				must(t, v.Snapshot(patient(t)))
			}
		}
		must(t, v.Close(patient(t)))
		v, err = raftactor.Open(p.System, "g", p.Options, second)
		must(t, err)
		defer v.Close(t.Context())
		must(t, v.Read(patient(t), func(*S) {}))
		time.Sleep(time.Second)
		differs = slices.ContainsFunc(statusOf(t, v).Problems, isOfReplay)
	})
	return differs
}

// An unsortedSet is encoded in the order of its iteration.
type unsortedSet map[int]bool

func (s unsortedSet) MarshalJSON() ([]byte, error) {
	return json.Marshal(slices.Collect(maps.Keys(s)))
}

func (s *unsortedSet) UnmarshalJSON(data []byte) error {
	var keys []int
	*s = unsortedSet{}
	err := json.Unmarshal(data, &keys)
	for _, key := range keys {
		(*s)[key] = true
	}
	return err
}

func TestAReplayComparesOnlyWhatACorrectProgramReproduces(t *testing.T) {
	refuse := func(*int, int) (int, error) { return 0, fmt.Errorf("refused at %p", new(string)) }
	set := func(*int, int) (unsortedSet, error) {
		s := unsortedSet{}
		for key := range 100 {
			s[key] = true
		}
		return s, nil
	}
	notes := func(last ...string) func(*raft.Status, int) ([]string, error) {
		return func(s *raft.Status, n int) ([]string, error) {
			if n == 1 {
				s.Notes = []string{} // a snapshot restores nil
			}
			return append(s.Notes, last...), nil
		}
	}
	for name, c := range map[string]struct{ got, want bool }{
		"an address in an error":   {replayDiffers(t, refuse, refuse), false},
		"a refusal that succeeds":  {replayDiffers(t, refuse, addUp), true},
		"a success that is denied": {replayDiffers(t, addUp, refuse), true},
		"a set in any order":       {replayDiffers(t, set, set), false},
		"an empty slice":           {replayDiffers(t, notes(), notes()), false},
		"a longer slice":           {replayDiffers(t, notes(), notes("a")), true},
	} {
		if c.got != c.want {
			t.Errorf("%s: the replay differs: %t, want %t", name, c.got, c.want)
		}
	}
}
