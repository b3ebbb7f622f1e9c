package raftcluster

import (
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor"
)

// holding has a message in each place that a state can have one.
type holding[M any] struct {
	Field *M
	List  []*M
	Map   map[string]*M
	Tree  raftactor.Map[string, *M]
}

// rewrite loads and saves a state, as a program with the type S does.
func rewrite[S any](t *testing.T, data []byte, change func(*S)) []byte {
	t.Helper()
	kept := &keptState[S]{value: new(S)}
	if err := kept.Decode(data); err != nil {
		t.Fatal(err)
	}
	change(kept.value)
	data, err := kept.Encode()
	if err = errors.Join(err, kept.Verify(data)); err != nil {
		t.Fatal(err)
	}
	return data
}

// Duration is Int64Value with a second field.
func TestAStateKeepsTheUnknownFieldsOfMessages(t *testing.T) {
	type (
		older = wrapperspb.Int64Value
		newer = durationpb.Duration
	)
	expect := func(all ...*newer) {
		t.Helper()
		for _, got := range all {
			if want := (&newer{Seconds: 2, Nanos: 7}); !proto.Equal(got, want) {
				t.Errorf("got %v, want %v", got, want)
			}
		}
	}
	data := rewrite(t, nil, func(s *newer) { s.Seconds, s.Nanos = 1, 7 })
	data = rewrite(t, data, func(s *older) { s.Value++ })
	rewrite(t, data, func(s *newer) { expect(s) })

	first := func() *newer { return &newer{Seconds: 1, Nanos: 7} }
	data = rewrite(t, nil, func(s *holding[newer]) {
		s.Field, s.List, s.Map = first(), []*newer{first()}, map[string]*newer{"a": first()}
		s.Tree.Set("a", first())
	})
	data = rewrite(t, data, func(s *holding[older]) {
		inTree, _ := s.Tree.Get("a")
		for _, m := range []*older{s.Field, s.List[0], s.Map["a"], inTree} {
			m.Value++
		}
	})
	rewrite(t, data, func(s *holding[newer]) {
		inTree, _ := s.Tree.Get("a")
		expect(s.Field, s.List[0], s.Map["a"], inTree)
	})
}

func TestOnlyEmptyContainersAreBlank(t *testing.T) {
	type inner struct{ Items map[string]int }
	type state struct {
		Inner   *inner
		List    []int
		Time    time.Time
		Message *structpb.Struct
		Choice  *structpb.Value
		Number  *int
		Next    *state
	}
	cycle := &state{}
	cycle.Next = cycle
	empty := &structpb.Struct{Fields: map[string]*structpb.Value{}}
	_ = proto.Size(empty) // that sets fields of the runtime
	for name, c := range map[string]struct {
		state *state
		want  bool
	}{
		"empty containers": {&state{Inner: &inner{map[string]int{}}, List: []int{}}, true},
		"an empty message": {&state{Message: empty}, true},
		"an entry":         {&state{Inner: &inner{map[string]int{"": 0}}}, false},
		"a time":           {&state{Time: time.Now()}, false},
		"a message":        {&state{Choice: structpb.NewBoolValue(true)}, false},
		"a choice":         {&state{Choice: structpb.NewStructValue(empty)}, false},
		"a chosen zero":    {&state{Number: new(0)}, false},
		"a cycle":          {cycle, false},
	} {
		if got := isBlank(reflect.ValueOf(c.state), blankDepthMax); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

func TestALookAtAMissingGrainStoresNoEmptyMap(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		var items map[string]int
		e.account.set(func(ctx actor.Context) bool {
			switch m := ctx.Message().(type) {
			case *actor.Started:
				if Keep(ctx, &items); items == nil {
					items = map[string]int{}
				}
			case *wrapperspb.StringValue:
				if m.Value != "" {
					items[m.Value]++
				}
				ctx.Respond(wrapperspb.String("{}"))
			}
			return false
		})
		for want, script := range []string{"", "tea"} {
			if e.call("ann", script); e.partitions()[0].Grains != int64(want) {
				e.Errorf("got %d grains after %q, want %d", e.partitions()[0].Grains, script, want)
			}
		}
	})
}

func TestAnUnfitStateIsReportedWithAdviceThatAGrainCanFollow(t *testing.T) {
	type unfit struct{ Wake chan int }
	const want = "keep it outside, and refer to it by a name or a number"
	if err := CheckState[unfit](); err == nil || !strings.HasSuffix(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
	if err := CheckState[account](); err != nil {
		t.Error(err)
	}
	simulateAlone(t, func(e *estate) {
		e.onStart(func(ctx actor.Context) { Keep(ctx, &unfit{}) })
		_, err := e.running()[0].call("ann", "")
		if !errors.Is(err, ErrDiscarded) || !strings.HasSuffix(err.Error(), want) {
			e.Errorf("got %v, want %q", err, want)
		}
		e.client().awaitProblem(e.T, `kind "account" cannot start: the state type`)
	})
}

func TestAFlawDiscardsATurnInANewCluster(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		var days map[time.Time]int
		day := time.Date(2027, 3, 26, 0, 0, 0, 0, time.FixedZone("CET", 3600))
		e.account.set(func(ctx actor.Context) bool {
			switch ctx.Message().(type) {
			case *actor.Started:
				Keep(ctx, &days)
			case *wrapperspb.StringValue:
				days = map[time.Time]int{day: 1}
				ctx.Respond(wrapperspb.String("{}"))
			}
			return false
		})
		e.expectDiscarded("ann", "tea", "call UTC")
	})
}
