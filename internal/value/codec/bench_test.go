package codec

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"testing"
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
			must(b, f())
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
