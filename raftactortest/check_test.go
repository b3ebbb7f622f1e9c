package raftactortest_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/raftactortest"
)

func ExampleCheck() {
	evict := func(cache *map[int]bool, key int) (int, error) {
		if *cache == nil {
			*cache = map[int]bool{}
		}
		for other := range *cache { // a mistake: the order of a map differs between members
			if len(*cache) == 3 {
				delete(*cache, other)
			}
		}
		(*cache)[key] = true
		return len(*cache), nil
	}
	err := raftactortest.Check(raftactor.Options{}, evict, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10)
	fmt.Println(strings.Contains(err.Error(), "members have different states"))
	// Output: true
}

type lease struct{ Until time.Time }

type renew struct {
	raftactor.Meta
	// IsStrict is the mistake of not expiring at exactly the time of the alarm.
	IsStrict, IsAlarm bool
}

func (l *lease) Alarm() (time.Time, renew, bool) {
	return l.Until, renew{IsAlarm: true, IsStrict: l.Until.Second()%2 == 0}, !l.Until.IsZero()
}

func applyLease(l *lease, r renew) (bool, error) {
	switch {
	case r.IsAlarm && (r.Time.After(l.Until) || !r.IsStrict):
		l.Until = time.Time{}
	case r.IsStrict && !r.IsAlarm:
		l.Until = r.Time.Add(time.Second)
	case !r.IsAlarm:
		l.Until = r.Time.Add(time.Minute)
	}
	return true, nil
}

type password string

func (password) MarshalText() ([]byte, error) { return []byte("***"), nil }

// A level has a name, which it cannot parse.
type level int

func (level) MarshalText() ([]byte, error) { return []byte("low"), nil }

type jsonCodec struct{}

func (jsonCodec) Marshal(v any) ([]byte, error)      { return json.Marshal(v) }
func (jsonCodec) Unmarshal(data []byte, v any) error { return json.Unmarshal(data, v) }

func TestCheckNamesEachKindOfFault(t *testing.T) {
	type hidden struct{ count int }
	type shared struct{ A, B []int }
	none := raftactor.Options{}
	count := func(h *hidden, _ int) (int, error) { h.count++; return h.count, nil }
	keep := func(s *string, p password) (int, error) { *s = string(p); return 0, nil }
	for name, c := range map[string]struct {
		err  error
		want string
	}{
		"a refusal": {raftactortest.Check(none, func(*int, int) (int, error) { return 0, errors.New("no") }, 1), ""},
		"a lease":   {raftactortest.Check(none, applyLease, renew{}), ""},
		"a type":    {raftactortest.Check(none, count, 1), "count"},
		"a command's type": {
			raftactortest.Check(none, func(_ *int, h hidden) (int, error) { return h.count, nil }), "count",
		},
		"a panic": {
			raftactortest.Check(none, func(_ *int, n int) (int, error) { return 1 / n, nil }, 1, 0),
			"command 2, 0: panic",
		},
		"a random result": {
			raftactortest.Check(none, func(*int, int) (int, error) { return rand.Int(), nil }, 1),
			"one member has the result",
		},
		"two slices of one array": {raftactortest.Check(none, func(s *shared, _ int) (bool, error) {
			if s.A == nil {
				s.A = make([]int, 2)
				s.B = s.A[1:]
			}
			s.A[1]++
			return true, nil
		}, 1, 2), "different states at"},
		"a command that its method changes": {
			raftactortest.Check(none, keep, "swordfish"), "changes the command",
		},
		"a result that cannot be decoded": {
			raftactortest.Check(none, func(*int, int) (level, error) { return 0, nil }, 1),
			"no caller can decode",
		},
		"an alarm without an effect": {raftactortest.Check(none, applyLease, renew{IsStrict: true}), "has no effect"},
		"a Codec that loses a field": {
			raftactortest.Check(raftactor.Options{Codec: jsonCodec{}}, count, 1, 2), "hidden.count comes back",
		},
	} {
		if (c.err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(c.err), c.want) {
			t.Errorf("%s: got %v, want %q", name, c.err, c.want)
		}
	}
}

// A heavy state is so large that Check inspects only some of many commands.
type heavy struct {
	Ballast string
	Noise   int
	A, B    []int
}

func TestCheckNamesTheFaultyOneOfManyCommandsOnALargeState(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	const faulty = 299
	commands := make([]int, 400)
	for k := range commands {
		commands[k] = k + 1
	}
	for name, c := range map[string]struct {
		mistake func(*heavy)
		want    string
	}{
		"a random state": {
			func(h *heavy) { h.Noise = rand.Int() }, "command 299, 299: members have",
		},
		"a panic": {func(*heavy) { panic("no") }, "command 299, 299: panic"},
		"two slices of one array": {
			func(h *heavy) { h.B = h.A[1:] }, "members have different states at",
		},
	} {
		err := raftactortest.Check(raftactor.Options{}, func(h *heavy, n int) (int, error) {
			switch n {
			case 1:
				h.Ballast, h.A = strings.Repeat("x", 40<<10), make([]int, 2)
			case faulty:
				c.mistake(h)
			}
			h.A[1]++
			return n, nil
		}, commands...)
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}
