package codec

import (
	"bytes"
	"container/list"
	"container/ring"
	"crypto/sha256"
	"encoding/json"
	"hash"
	"math/big"
	"math/rand"
	randv2 "math/rand/v2"
	"net/netip"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"

	"example.com/raftactor/internal/value/codec/schema"
)

// A queue stores the elements of a list as a []T.
type queue[T any] struct{ all *list.List }

func queueOf[T any](all ...T) *queue[T] {
	q := &queue[T]{list.New()}
	for _, element := range all {
		q.all.PushBack(element)
	}
	return q
}

func (q *queue[T]) MarshalJSON() ([]byte, error) {
	var all []T
	for e := q.all.Front(); e != nil; e = e.Next() {
		all = append(all, e.Value.(T))
	}
	return json.Marshal(all)
}

func (q *queue[T]) UnmarshalJSON(data []byte) error {
	var all []T
	err := json.Unmarshal(data, &all)
	*q = *queueOf(all...)
	return err
}

// A dice stores only the seed of its generator.
type dice struct{ random *rand.Rand }

func newDice() *dice                       { return &dice{rand.New(rand.NewSource(3))} }
func (*dice) MarshalText() ([]byte, error) { return []byte("3"), nil }
func (d *dice) UnmarshalText([]byte) error { *d = *newDice(); return nil }

// A saved stores the binary form of a random source, and of a hash.
type saved struct {
	source *randv2.ChaCha8
	random *randv2.Rand
	hash   hash.Hash
}

func newSaved() *saved {
	source := randv2.NewChaCha8([32]byte{})
	return &saved{source, randv2.New(source), sha256.New()}
}

func (s *saved) MarshalJSON() ([]byte, error) {
	source, _ := s.source.MarshalBinary()
	sum, _ := s.hash.(schema.BinaryValue).MarshalBinary()
	return json.Marshal([2][]byte{source, sum})
}

func (s *saved) UnmarshalJSON(data []byte) error {
	var parts [2][]byte
	*s = *newSaved()
	_ = json.Unmarshal(data, &parts)
	_ = s.source.UnmarshalBinary(parts[0])
	return s.hash.(schema.BinaryValue).UnmarshalBinary(parts[1])
}

// These types have the fields of another module, and methods of the program.
type (
	wei      big.Int
	rounded  big.Rat
	pattern  regexp.Regexp
	hostAddr netip.Addr
)

func (a *wei) MarshalText() ([]byte, error)     { return (*big.Int)(a).MarshalText() }
func (a *wei) UnmarshalText(b []byte) error     { return (*big.Int)(a).UnmarshalText(b) }
func (r *rounded) MarshalText() ([]byte, error) { return []byte((*big.Rat)(r).FloatString(2)), nil }
func (r *rounded) UnmarshalText(b []byte) error { return (*big.Rat)(r).UnmarshalText(b) }
func (p *pattern) MarshalText() ([]byte, error) { return (*regexp.Regexp)(p).MarshalText() }
func (p *pattern) UnmarshalText(b []byte) error { return (*regexp.Regexp)(p).UnmarshalText(b) }
func (a hostAddr) MarshalText() ([]byte, error) { return netip.Addr(a).MarshalText() }
func (a *hostAddr) UnmarshalText(b []byte) error {
	return (*netip.Addr)(a).UnmarshalText(b)
}

type zoneName struct{ zone *time.Location }

func (z zoneName) MarshalText() ([]byte, error) { return []byte(z.zone.String()), nil }

func (z *zoneName) UnmarshalText(text []byte) (err error) {
	z.zone, err = time.LoadLocation(string(text))
	return err
}

func TestALossWithinAStandardTypeFailsSnapshotsAndCommands(t *testing.T) {
	type job struct{ ID, attempts int }
	rolled := newDice()
	rolled.random.Int()
	for name, value := range map[string]any{
		"a hidden field in a list": queueOf(job{1, 2}),
		"a type in a list":         queueOf[any](7),
		"a used generator":         rolled,
		"a rounded number":         (*rounded)(big.NewRat(1, 3)),
	} {
		t.Run(name, func(t *testing.T) {
			_, errState := write(Settings{}, value, OriginNew)
			wantError(t, errState, "comes back changed")
			_, errCommand := marshalCommand(value)
			wantError(t, errCommand, "comes back changed")
		})
	}
}

func TestStandardTypesThatMethodsRestoreNeedNoTag(t *testing.T) {
	used := newSaved()
	used.random.Int()
	used.hash.Write(bytes.Repeat([]byte("a"), 63))
	used.hash.Write([]byte("bc")) // leaves old bytes in the buffer
	for name, value := range map[string]any{
		"a list":              queueOf(&player{1}, &player{2}),
		"a new generator":     newDice(),
		"binary forms":        used,
		"a zero with room":    (*wei)(new(big.Int).Sub(big.NewInt(5), big.NewInt(5))),
		"an unset number":     new(rounded),
		"an unset value":      new(pattern),
		"an address":          new(hostAddr(netip.IPv6Loopback())),
		"nil in place of UTC": new(zoneName),
	} {
		_, errState := write(Settings{}, value, OriginNew)
		if _, errCommand := marshalCommand(value); errState != nil || errCommand != nil {
			t.Errorf("%s: got %v and %v", name, errState, errCommand)
		}
	}
}

func TestFingerprintsCoverTheContentOfStandardTypes(t *testing.T) {
	for name, build := range map[string]func(text string) any{
		"a buffer": func(text string) any { return bytes.NewBufferString(text) },
		"a builder": func(text string) any {
			b := new(strings.Builder)
			b.WriteString(text)
			return b
		},
		"a ring": func(text string) any {
			r := ring.New(3)
			r.Prev().Value = text
			return r
		},
		"a generator": func(text string) any { return randv2.New(randv2.NewPCG(uint64(text[0]), 0)) },
	} {
		original, err := RecordState(build("a"))
		must(t, err)
		if same, other := original.Check(build("a")), original.Check(build("b")); same != nil ||
			other == nil {
			t.Errorf("%s: got %v for an equal value, and %v for a different one", name, same, other)
		}
	}
}

func TestAPointerThatAListSharesFailsTheSnapshot(t *testing.T) {
	type state struct {
		Current *player
		Waiting *queue[*player]
	}
	ann := &player{1}
	_, err := write(Settings{}, &state{ann, queueOf(ann)}, OriginNew)
	wantError(t, err, "state.Waiting.all[0] is also in codec.state.Current")
}

func TestACommandKeepsTheDigitsOfABigFloat(t *testing.T) {
	_, err := marshalCommand(big.NewFloat(0.1))
	must(t, err)
	_, err = marshalCommand(new(big.Float).SetPrec(200).Quo(big.NewFloat(1), big.NewFloat(3)))
	wantError(t, err, "comes back changed")
}

// A nullTime stands in for an optional time of another module.
type nullTime struct {
	Time  time.Time
	Valid bool
}

func (n nullTime) MarshalJSON() ([]byte, error) {
	if !n.Valid {
		return []byte("null"), nil
	}
	return json.Marshal(n.Time.Truncate(time.Hour))
}

func (n *nullTime) UnmarshalJSON(data []byte) error {
	n.Valid = string(data) != "null"
	return json.Unmarshal(data, &n.Time)
}

func TestAForeignNullMayHaveLeftoverFields(t *testing.T) {
	schema.PlanOf(reflect.TypeFor[nullTime]()).Anatomy().IsForeign = true
	_, err := marshalCommand(&nullTime{time.Unix(5, 0), false})
	must(t, err)
	_, err = marshalCommand(&nullTime{time.Unix(5, 0), true})
	wantError(t, err, "comes back changed")
}
