package producttest

import (
	"context"
	"encoding/json"
	"fmt"
	"reflect"
	"testing"

	"example.com/raftactor"
)

// The memory in which commands and results are decoded is used again. No program may notice that.

func mirror[T any](_ *int, command T) (T, error) { return command, nil }

// echoAll proposes commands, and returns the results when the last one has arrived.
func echoAll[T any](t *testing.T, o raftactor.Options, commands ...T) (results []T) {
	t.Helper()
	v, err := raftactor.Open(newSystem(t), "echo", o, mirror[T])
	must(t, err)
	defer v.Close(context.Background())
	for _, command := range commands {
		result, err := v.Propose(t.Context(), command)
		must(t, err)
		results = append(results, result)
	}
	return results
}

type sparse struct {
	List   []int          `json:",omitempty"`
	Table  map[string]int `json:",omitempty"`
	Number *int           `json:",omitempty"`
}

func TestNoCommandOrResultHasAPartOfAnother(t *testing.T) {
	simulate(t, func(t *testing.T) {
		commands := func() []sparse {
			return []sparse{
				{[]int{1, 2}, map[string]int{"a": 1}, new(1)},
				{},
				{[]int{3}, map[string]int{"b": 2}, new(2)},
				{},
			}
		}
		sent := commands()
		got := echoAll(t, raftactor.Options{}, sent...)
		if want := commands(); !reflect.DeepEqual(got, want) || !reflect.DeepEqual(sent, want) {
			t.Errorf("got %v for %v, want %v", got, sent, want)
		}
	})
}

// A selfAware has a pointer to the place where it was decoded.
type selfAware struct {
	name string
	self *selfAware `raftactor:"cache"`
}

func (s selfAware) MarshalText() ([]byte, error) { return []byte(s.name), nil }

func (s *selfAware) UnmarshalText(text []byte) error {
	s.name, s.self = string(text), s
	return nil
}

func TestAResultMayPointToItself(t *testing.T) {
	simulate(t, func(t *testing.T) {
		a, b := selfAware{name: "a"}, selfAware{name: "b"}
		for _, got := range echoAll(t, raftactor.Options{}, a, b) {
			if got.self.name != got.name {
				t.Errorf("%q points to %q", got.name, got.self.name)
			}
		}
	})
}

// A keepingCodec passes on the pointers to the numbers that it has decoded.
type keepingCodec chan *float64

func (keepingCodec) Marshal(v any) ([]byte, error) { return json.Marshal(v) }

func (c keepingCodec) Unmarshal(data []byte, v any) error {
	if number, ok := v.(*float64); ok {
		c <- number
	}
	return json.Unmarshal(data, v)
}

func TestACodecMayKeepItsPointers(t *testing.T) {
	simulate(t, func(t *testing.T) {
		kept := make(keepingCodec, 100)
		echoAll(t, raftactor.Options{Codec: kept}, 7.0, 7.0)
		if close(kept); len(kept) == 0 {
			t.Fatal("the codec has decoded no number")
		}
		for number := range kept {
			if *number != 7 {
				t.Errorf("a decoded 7 has become %v", *number)
			}
		}
	})
}

// A member that applies its log decodes commands back to back, and encodes none between them.
func TestNoCommandFromTheLogHasAPartOfTheOneBefore(t *testing.T) {
	simulate(t, func(t *testing.T) {
		keep := func(all *[]sparse, s sparse) (int, error) { *all = append(*all, s); return 0, nil }
		o := raftactor.Options{Dir: t.TempDir()}
		var want []sparse
		for n := range 10 { // a pool may drop a cell
			want = append(want, sparse{[]int{n}, map[string]int{fmt.Sprint(n): n}, &n}, sparse{})
		}
		v := openValue(t, o, keep)
		propose(t, v, want...)
		must(t, v.Close(t.Context()))
		must(t, openValue(t, o, keep).Read(t.Context(), func(got *[]sparse) {
			if !reflect.DeepEqual(*got, want) {
				t.Errorf("got %v, want %v", *got, want)
			}
		}))
	})
}
