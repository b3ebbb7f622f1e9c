package codec

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"
)

type put struct {
	Key, Value string
	Revision   uint64
}

func run(b *testing.B, name string, size int, f func() error) {
	b.Run(name, func(b *testing.B) {
		b.SetBytes(int64(size))
		b.ReportAllocs()
		for b.Loop() {
			if err := f(); err != nil { // must takes as long as a small command
				b.Fatal(err)
			}
		}
	})
}

func ignoring[T any](_ T, err error) error { return err }

func BenchmarkCommand(b *testing.B) {
	in, out := put{"users/4711", strings.Repeat("v", 64), 7}, new(put)
	data, err := marshalCommand(&in)
	must(b, err)
	run(b, "encode", 0, func() error { return ignoring(marshalCommand(&in)) })
	run(b, "encode/json", 0, func() error { return ignoring(json.Marshal(&in)) })
	run(b, "decode", 0, func() error { return Default{}.Unmarshal(data, out) })
	run(b, "decode/json", 0, func() error { return json.Unmarshal(data, out) })
}

// BenchmarkPaths has the steps of a write, and the general path beside them.
func BenchmarkPaths(b *testing.B) {
	text := strings.Repeat("v", 64)
	for name, command := range map[string]any{
		"flat": &put{"users/4711", text, 7},
		"nested": &usualCommand{
			S: "ann", T: time.Unix(2e9, 0).UTC(), L: []Base{{1, "milk"}, {2, "bread"}, {3, "tea"}},
		},
		"map":      &map[string]int{"milk": 2, "bread": 1, "tea": 6},
		"protobuf": new(wrapperspb.String(text)),
	} {
		var in, out Root
		in.Fill(command)
		out.Fill(zeroLike(command))
		data, err := marshalCommand(&in)
		must(b, err)
		run(b, name+"/encode", 0, func() error { return ignoring(marshalCommand(&in)) })
		run(b, name+"/generalEncode", 0, func() error {
			return ignoring(plainSettings.marshalCommandByPlan(in.Plan, in.Value))
		})
		run(b, name+"/check", 0, func() error {
			if !out.Accepts(data) {
				return fmt.Errorf("%q is not accepted", data)
			}
			return nil
		})
		run(b, name+"/decode", 0, func() error {
			out.Value.SetZero()
			return Default{}.Unmarshal(data, &out)
		})
		run(b, name+"/generalDecode", 0, func() error {
			out.Value.SetZero()
			return unmarshalByPlan(data, out.Plan, out.Value, storedRules)
		})
	}
}

// BenchmarkOwnMethods has the cost of the checks for types with their own methods, and for a Map of
// pointers. Each state has 10,000 entries.
func BenchmarkOwnMethods(b *testing.B) {
	command := struct {
		Key    string
		Amount amount
	}{"users/4711", amount{500}}
	data, err := marshalCommand(&command)
	must(b, err)
	run(b, "command/encode", 0, func() error { return ignoring(marshalCommand(&command)) })
	data, err = marshalCommand(&aliased{"https://example.com"})
	must(b, err)
	run(b, "command/leader", 0, func() error { return UnmarshalProposed(data, new(aliased)) })

	var amounts table[int, amount]
	var sets table[int, set]
	var pointers table[int, *put]
	for i := range 10_000 {
		amounts.set(i, amount{i})
		sets.set(i, setOf(fmt.Sprint(i)))
		pointers.set(i, &put{"users/4711", strings.Repeat("v", 64), 7})
	}
	for name, state := range map[string]any{"flat": &amounts, "sets": &sets, "pointers": &pointers} {
		run(b, name+"/snapshot", 0, func() error { return ignoring(write(plainSettings, state, OriginNew)) })
		run(b, name+"/pause", 0, func() error {
			m, err := capture(state, nil)
			if err == nil {
				m.Release()
			}
			return err
		})
	}
}

// BenchmarkState has 1,000,000 keys in 118 MB.
func BenchmarkState(b *testing.B) {
	type item struct {
		Value    string
		Revision int
	}
	var ordered table[string, item]
	plain := map[string]item{}
	for i := range 1_000_000 {
		key, value := fmt.Sprintf("key/%010d", i), item{strings.Repeat("v", 70), 1_000_000 + i}
		plain[key] = value
		ordered.set(key, value)
	}
	data := snapshot(b, &ordered)
	m, err := capture(&ordered, nil)
	must(b, err)
	size := len(data)
	run(b, "capture", 0, func() error { return ignoring(capture(&ordered, nil)) })
	run(b, "write", size, func() error { return ignoring(m.WriteTo(io.Discard)) })
	run(b, "verify", size, func() error { return m.Verify(io.Discard) })
	run(b, "hash", size, func() error { return ignoring(Hash(&ordered, nil)()) })
	run(b, "map/capture", size, func() error { return ignoring(capture(&plain, nil)) })
	run(b, "map/json.Marshal", size, func() error { return ignoring(json.Marshal(&plain)) })
	run(b, "map/decode", size, func() error {
		return decode(bytes.NewReader(data), new(map[string]item), false)
	})
	run(b, "map/json.Unmarshal", size, func() error {
		return json.Unmarshal(data, new(map[string]item))
	})
	run(b, "skip", size, func() error { return decode(bytes.NewReader(data), new(struct{}), true) })
}
