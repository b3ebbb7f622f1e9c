package anchor

import (
	"io"
	"log/slog"
	"reflect"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
)

type cart struct {
	Total int
	Items map[string]int
}

// A grain has the fields of all the grains in these tests.
type grain struct {
	state, previous *cart
	own             cart
	count           int
	counter         *int
	names           *[]string
	helper          *helper
	guarded         *guarded
	list            []cart
	byName          map[string]*cart
	mu              sync.Mutex
	behavior        actor.Behavior
	add             func(int)
	now             func() time.Time
	logger          *slog.Logger
	anything        any
	services        *services
}

func (*grain) Init(cluster.GrainContext) {}

type helper struct {
	name  string
	own   cart
	state *cart
}

type services struct{ mail io.Writer }

type guarded struct {
	sync.Mutex
	state *cart
}

func (c *cart) add(n int) { c.Total += n }

// A generated grain has the program's struct in an interface.
type generated struct {
	ctx   actor.Context
	inner any
}

func newGenerated(inner any) *generated {
	return &generated{cluster.NewGrainContext(nil, nil, nil), inner}
}

// A program is the code of a grain. It passes its variable to keep, and returns its turns.
type program func(g *grain, keep func(any)) (turns []func())

func turns(all ...func()) []func() { return all }

// run returns the number of the first turn that fails, starting at 1, and its error.
func run(t *testing.T, p program, wrap func(*grain) any) (int, error) {
	t.Helper()
	g := &grain{now: time.Now, logger: slog.Default()}
	var w *Watch
	var state any
	all := p(g, func(kept any) { w, state = NewWatch(wrap(g), kept), kept })
	if err := w.Check(Turn{IsStart: true}); err != nil {
		t.Fatalf("got %v at the start", err)
	}
	for k, turn := range all {
		before := fingerprintOfAny(state)
		turn()
		if err := w.Check(Turn{HasChanged: fingerprintOfAny(state) != before}); err != nil {
			return k + 1, err
		}
	}
	return 0, nil
}

func fingerprintOfAny(pointer any) uint64 { return fingerprintOf(reflect.ValueOf(pointer)) }

var wrappers = map[string]func(*grain) any{
	"plain":     func(g *grain) any { return g },
	"generated": func(g *grain) any { return newGenerated(g) },
}

func read() {}

// Each program's last turn is its first one that loses a write.
func TestTheFirstTurnThatWouldLoseAWriteFails(t *testing.T) {
	start := func(g *grain, keep func(any)) { g.state = &cart{Total: 7}; keep(g.state) }
	for name, test := range map[string]struct {
		want    error
		program program
	}{
		"a reset": {errReplaced, func(g *grain, keep func(any)) []func() {
			start(g, keep)
			return turns(func() { g.state.Total++ }, func() { g.state = &cart{} })
		}},
		"a reset to nil": {errReplaced, func(g *grain, keep func(any)) []func() {
			start(g, keep)
			return turns(func() { g.state = nil })
		}},
		"a reset under a lock": {errReplaced, func(g *grain, keep func(any)) []func() {
			start(g, keep)
			return turns(func() {
				g.mu.Lock()
				defer g.mu.Unlock()
				g.state = &cart{}
			})
		}},
		"a reset after a change": {errReplaced, func(g *grain, keep func(any)) []func() {
			start(g, keep)
			return turns(func() { g.state.Total++; g.state = &cart{} })
		}},
		"a reset after a change, beside a service": {
			errReplaced, func(g *grain, keep func(any)) []func() {
				g.services = &services{io.Discard}
				start(g, keep)
				return turns(func() { g.state.Total++; g.state = &cart{} })
			},
		},
		"a reset beside a callback": {errReplaced, func(g *grain, keep func(any)) []func() {
			g.add = func(n int) { g.count += n }
			start(g, keep)
			return turns(func() { g.state = &cart{} })
		}},
		"a reset that keeps the old state": {errReplaced, func(g *grain, keep func(any)) []func() {
			start(g, keep)
			return turns(func() { g.previous, g.state = g.state, &cart{} })
		}},
		"a write to a clone": {errReplaced, func(g *grain, keep func(any)) []func() {
			start(g, keep)
			return turns(func() { g.state = new(*g.state) }, read, func() { g.state.Total++ })
		}},
		"defaults in Init": {errReplaced, func(g *grain, keep func(any)) []func() {
			start(g, keep)
			g.state = &cart{Total: 100}
			return turns(read, func() { g.state.Total++ })
		}},
		"a field that is set after Keep": {errReplaced, func(g *grain, keep func(any)) []func() {
			state := &cart{Total: 7}
			keep(state)
			g.state = state
			return turns(func() { g.state = &cart{} })
		}},
		"a new helper": {errReplaced, func(g *grain, keep func(any)) []func() {
			g.helper = &helper{name: "a", own: cart{Total: 7}}
			keep(&g.helper.own)
			return turns(func() { g.helper = &helper{} })
		}},
		"a pointer in a helper": {errReplaced, func(g *grain, keep func(any)) []func() {
			g.helper = &helper{state: &cart{Total: 7}}
			keep(g.helper.state)
			return turns(func() { g.helper.state = &cart{} })
		}},
		"an element that moves": {errReplaced, func(g *grain, keep func(any)) []func() {
			g.list = make([]cart, 2)
			keep(&g.list[1])
			return turns(func() { g.list = append(g.list, cart{}) }, func() { g.list[1].Total++ })
		}},
		"a number": {errReplaced, func(g *grain, keep func(any)) []func() {
			g.counter = new(7)
			keep(g.counter)
			return turns(func() { g.counter = new(8) })
		}},
		"a slice": {errReplaced, func(g *grain, keep func(any)) []func() {
			g.names = new([]string)
			keep(g.names)
			return turns(func() { g.names = new(append(*g.names, "tea")) })
		}},
		"a value receiver": {errCopied, func(g *grain, keep func(any)) []func() {
			keep(&cart{Total: 7})
			return turns(read, func() { g.own.Total++ })
		}},
		"a value receiver with a number": {errCopied, func(g *grain, keep func(any)) []func() {
			keep(new(g.count))
			return turns(read, func() { g.count++ })
		}},
		"a copy that shares a map": {errCopied, func(g *grain, keep func(any)) []func() {
			state := &cart{Total: 7, Items: map[string]int{}}
			keep(state)
			g.own = *state
			return turns(read, func() { g.own.Items["tea"]++ },
				func() { g.own.Items["jam"]++; g.own.Total++ })
		}},
	} {
		for kind, wrap := range wrappers {
			t.Run(name+"/"+kind, func(t *testing.T) {
				last := len(test.program(new(grain), func(any) {}))
				if turn, err := run(t, test.program, wrap); turn != last || err != test.want {
					t.Errorf("got %v in turn %d, want %v in turn %d", err, turn, test.want, last)
				}
			})
		}
	}
}

func TestACorrectGrainNeverFails(t *testing.T) {
	programs := map[string]program{
		"a cache that begins as the state": func(g *grain, keep func(any)) []func() {
			g.state = &cart{Total: 7}
			g.previous = g.state
			keep(g.previous)
			return turns(func() { g.previous = &cart{} }, func() { g.state.Total++ })
		},
		"a swap that is restored": func(g *grain, keep func(any)) []func() {
			g.state = &cart{Total: 7}
			keep(g.state)
			return turns(func() {
				g.previous, g.state = g.state, &cart{Total: 8}
				g.previous, g.state = g.state, g.previous
			})
		},
		"a pointer that moves": func(g *grain, keep func(any)) []func() {
			g.previous = &cart{Total: 7}
			keep(g.previous)
			return turns(func() { g.previous, g.state = nil, g.previous },
				func() { g.state.Total++ })
		},
		"a closure and a cache that begins as the state": func(g *grain, keep func(any)) []func() {
			state := &cart{Total: 7}
			g.previous, g.add = state, state.add
			keep(state)
			add := func() { g.previous = new(*state); g.add(1) }
			return turns(add, read, add, func() { g.previous = &cart{} })
		},
		"a global variable and a previous version": func(g *grain, keep func(any)) []func() {
			state := &cart{Total: 7}
			keep(state)
			return turns(read, func() { g.own = *state; state.Total++ }, func() { g.own.Total = 1 })
		},
		"no state": func(g *grain, keep func(any)) []func() {
			keep(new(struct{}))
			return turns(func() { g.count++ })
		},
		"a cycle of helpers": func(g *grain, keep func(any)) []func() {
			g.anything, g.state = g, &cart{}
			keep(g.state)
			return turns(func() { g.state.Total++ })
		},
	}
	for name, hold := range map[string]func(*grain, *cart){
		"a field":        func(g *grain, c *cart) { g.state = c },
		"a helper":       func(g *grain, c *cart) { g.helper = &helper{state: c} },
		"a lock":         func(g *grain, c *cart) { g.guarded = &guarded{state: c} },
		"a closure":      func(g *grain, c *cart) { g.add = func(n int) { c.Total += n } },
		"a method value": func(g *grain, c *cart) { g.add = c.add },
		"a behavior": func(g *grain, c *cart) {
			g.behavior.Become(func(actor.Context) { c.add(1) })
		},
		"a map": func(g *grain, c *cart) { g.byName = map[string]*cart{"a": c} },
		"an atomic": func(g *grain, c *cart) {
			p := new(atomic.Pointer[cart])
			p.Store(c)
			g.anything = p
		},
		"an interface": func(g *grain, c *cart) { g.anything = helper{state: c} },
		"a slice":      func(g *grain, c *cart) { g.anything = []any{c} },
		"a channel": func(g *grain, c *cart) {
			ch := make(chan *cart, 1)
			ch <- c
			g.anything = ch
		},
		"a sync.Map": func(g *grain, c *cart) {
			m := new(sync.Map)
			m.Store(1, c)
			g.anything = m
		},
		"a boxed closure": func(g *grain, c *cart) {
			g.anything = &struct{ add func(int) }{c.add}
		},
	} {
		programs["scratch copies beside "+name] = func(g *grain, keep func(any)) []func() {
			state := &cart{Total: 7}
			keep(state)
			hold(g, state)
			preview := func() { g.own.Total++; g.previous = &cart{Total: g.own.Total} }
			return turns(preview, func() { state.Total++ }, preview)
		}
	}
	for name, p := range programs {
		for kind, wrap := range wrappers {
			t.Run(name+"/"+kind, func(t *testing.T) {
				if turn, err := run(t, p, wrap); err != nil {
					t.Errorf("got %v in turn %d", err, turn)
				}
			})
		}
	}
}

func TestAnActorThatIsAValueMayNotKeepACopyOfItsMap(t *testing.T) {
	type stock struct{ items map[string]int }
	g := stock{map[string]int{}}
	w := NewWatch(g, new(map[string]int))
	if err := w.Check(Turn{IsStart: true}); err != nil {
		t.Fatal(err)
	}
	g.items["tea"]++
	if err := w.Check(Turn{}); err != errCopied {
		t.Errorf("got %v, want %v", err, errCopied)
	}
}

// BenchmarkWatch measures a generated grain that has a pointer to its state.
func BenchmarkWatch(b *testing.B) {
	g := &struct{ state *cart }{new(cart)}
	outer := newGenerated(g)
	w := NewWatch(outer, g.state)
	b.Run("start", func(b *testing.B) {
		for b.Loop() {
			w = NewWatch(outer, g.state)
			_ = w.Check(Turn{IsStart: true})
		}
	})
	b.Run("turn", func(b *testing.B) {
		for b.Loop() {
			_ = w.Check(Turn{HasChanged: true})
		}
	})
}
