package producttest

import (
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"testing"
	"time"
	"uuid"

	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/structpb"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

// replayDiffers applies the commands 1 and 2, takes a snapshot, applies 3, and restarts with a
// second function. It reports whether the member has a problem with its replay.
func replayDiffers[S, R, S2, R2 any](
	t *testing.T, first func(*S, int) (R, error), second func(*S2, int) (R2, error),
) bool {
	return replayWithDiffers(t, nil, first, second)
}

// replayWithDiffers is replayDiffers with a deterministic codec, which may be nil.
func replayWithDiffers[S, R, S2, R2 any](
	t *testing.T, codec raftactor.Codec,
	first func(*S, int) (R, error), second func(*S2, int) (R2, error),
) (differs bool) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Founder()
		p.Options.Codec, p.Options.DeterministicCodec = codec, codec != nil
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
		next, err := raftactor.Open(p.System, "g", p.Options, second)
		must(t, err)
		defer next.Close(t.Context())
		must(t, next.Read(patient(t), func(*S2) {}))
		time.Sleep(time.Second)
		differs = slices.ContainsFunc(statusOf(t, next).Problems, isOfReplay)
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

// returning returns an apply function with a constant result.
func returning[R any](result R) func(*int, int) (R, error) {
	return func(*int, int) (R, error) { return result, nil }
}

// A stage is an enum whose zero does not look like zero.
type stage bool

func (s stage) MarshalText() ([]byte, error) {
	return []byte(map[stage]string{false: "pending", true: "paid"}[s]), nil
}

func (s *stage) UnmarshalText(text []byte) error {
	*s = string(text) == "paid"
	return nil
}

// An xmlCodec is deterministic, and does not write JSON.
type xmlCodec struct{}

func (xmlCodec) Marshal(v any) ([]byte, error)      { return xml.Marshal(v) }
func (xmlCodec) Unmarshal(data []byte, v any) error { return xml.Unmarshal(data, v) }

func TestAReplayIgnoresChangesOfTypesThatKeepTheValues(t *testing.T) {
	sampletest.SkipIfQuick(t)
	type transfer struct{ From, To int }
	type reordered struct{ To, From int }
	type wider struct {
		From, To int
		Note     string
		Fee      float64 `json:",string"`
		At       time.Time
		ID       uuid.UUID
		Tags     []string
		Payer    struct{ Limit *int }
	}
	type staged struct {
		transfer
		Stage stage
	}
	type withArray struct {
		transfer
		Digest [4]byte
	}
	type withSet struct {
		transfer
		Seen unsortedSet
	}
	type mean struct{ Mean float64 }
	type notedMean struct {
		Mean float64
		Note string
	}
	old := transfer{1, 2}
	before := returning(old)
	for name, c := range map[string]struct{ got, want bool }{
		"reordered fields": {replayDiffers(t, before, returning(reordered{From: 1, To: 2})), false},
		"unused fields":    {replayDiffers(t, before, returning(wider{From: 1, To: 2})), false},
		"their rollback":   {replayDiffers(t, returning(wider{From: 1, To: 2}), before), false},
		"an unused enum":   {replayDiffers(t, before, returning(staged{transfer: old})), false},
		"an unused array":  {replayDiffers(t, before, returning(withArray{transfer: old})), false},
		"an unused set":    {replayDiffers(t, before, returning(withSet{transfer: old})), false},
		"an enum in a list": {
			replayDiffers(t, returning([]transfer{old}), returning([]staged{{old, false}})), false,
		},
		"a field beside NaN": {
			replayDiffers(t, returning(mean{math.NaN()}), returning(notedMean{Mean: math.NaN()})),
			false,
		},
		"a field with a Codec": {
			replayWithDiffers(t, xmlCodec{}, before, returning(staged{transfer: old})), false,
		},
		"swapped values":        {replayDiffers(t, before, returning(transfer{2, 1})), true},
		"a value becomes zero":  {replayDiffers(t, before, returning(transfer{1, 0})), true},
		"new fields, and a fee": {replayDiffers(t, before, returning(wider{From: 1, To: 1})), true},
		"a different enum": {
			replayDiffers(t, returning(staged{old, false}), returning(staged{old, true})), true,
		},
		"a fee with a Codec": {
			replayWithDiffers(t, xmlCodec{}, before, returning(transfer{1, 1})), true,
		},
	} {
		if c.got != c.want {
			t.Errorf("%s: the replay differs: %t, want %t", name, c.got, c.want)
		}
	}
}

func TestAReplayIgnoresTheOrderOfAMapInAnAny(t *testing.T) {
	packed := func(value float64) func(*int, int) (*anypb.Any, error) {
		fields := map[string]*structpb.Value{}
		for key := range 100 {
			fields[fmt.Sprint(key)] = structpb.NewNumberValue(value)
		}
		return func(*int, int) (*anypb.Any, error) {
			return anypb.New(&structpb.Struct{Fields: fields})
		}
	}
	if replayDiffers(t, packed(1), packed(1)) {
		t.Error("got a different replay for equal maps")
	}
	if !replayDiffers(t, packed(1), packed(2)) {
		t.Error("got an equal replay for different maps")
	}
}

func TestAReplayIsNotComparedAfterAChangeOfDeterministicCodec(t *testing.T) {
	withReplayers(t, 1, func(t *testing.T, all []*replayer) {
		r := all[0]
		r.Options.Dir, r.Options.Codec = t.TempDir(), xmlCodec{}
		for round, isDeterministic := range []bool{false, true, false} {
			r.Options.DeterministicCodec = isDeterministic
			r.restart(addUp)
			r.addHundreds(1)
			r.expect(100*(round+1), false)
		}
	})
}
