package main

import (
	"encoding/json"
	"fmt"
	"math/big"
	"net/netip"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/typepb"
)

// A blob is a command whose encoding has almost nothing to do.
type blob struct{ Data []byte }

// commands has orders and protobuf messages of several sizes. A baseline sends the same number of
// bytes through raft.Client, and does the work of encoding/json or protobuf for three members.
func commands(t *table) {
	plain := newPlainGroup(t, overLink)
	orders := newGroup(t, setup{}, takeOrder)
	echoes := newGroup(t, setup{}, func(_ *int, o order) (order, error) { return o, nil })
	blobs := newGroup(t, setup{}, ignore[blob])
	secure := newGroup(t, setup{hasTLS: true}, ignore[blob])
	messages := newGroup(t, setup{}, ignore[*typepb.Type])
	for _, size := range orderSizes {
		prefix := "command/" + size.name + "/"
		add := func(name, baseline string, l load) {
			t.add(prefix+name, prefix+baseline, largeCalls, l)
		}
		o, b, m := newOrder(size.bytes), blob{make([]byte, size.bytes)}, newMessage(size.bytes)
		add("bytes", "bytes", proposeBytes(plain.leader, largeInFlight, must(json.Marshal(o))))
		add("bytes+json", "bytes", bytesAndJSON(plain, o))
		add("struct", "bytes+json", orders.propose(leader, largeInFlight, o))
		add("struct-client", "struct", orders.propose(client, largeInFlight, o))
		add("struct-as-result", "struct", echoes.propose(leader, largeInFlight, o))
		add("byte-slice", "bytes", blobs.propose(leader, largeInFlight, b))
		add("byte-slice-TLS", "byte-slice", secure.propose(leader, largeInFlight, b))
		add("bytes+protobuf", "bytes", bytesAndProtobuf(plain, m))
		add("protobuf", "bytes+protobuf", messages.propose(leader, largeInFlight, m))
	}
}

func bytesAndJSON[C any](g plainGroup, command C) load {
	encoded := must(json.Marshal(command))
	return both(proposeBytes(g.leader, largeInFlight, encoded), jsonWork(command, 3))
}

func bytesAndProtobuf(g plainGroup, m *typepb.Type) load {
	return both(proposeBytes(g.leader, largeInFlight, must(proto.Marshal(m))), loop(func() {
		data := must(proto.Marshal(m))
		for range 3 {
			check(proto.Unmarshal(data, new(typepb.Type)))
		}
	}))
}

// commandShapes has commands of 0.1 to 2 KB that are unlike an order, with the same kind of
// baseline as in the suite commands.
func commandShapes(t *table) {
	plain := newPlainGroup(t, overLink)
	addShape(t, plain, "union", union{Rename: &rename{"user00007919", "Ann Example"}})
	addShape(t, plain, "batch", newBatch(20))
	addShape(t, plain, "text", strings.Repeat("Grüße an <Ann> & \"Bob\",\n\t你好. ", 40))
	addShape(t, plain, "floats", newFloats(100))
	addShape(t, plain, "int-keys", newCounts(100))
	addShape(t, plain, "tree", newTree(5))
	addShape(t, plain, "raw-json", envelope{"order", must(json.Marshal(newOrder(1000)))})
	addShape(t, plain, "methods", payment{
		From: netip.MustParseAddr("2001:db8::1"), Amount: new(big.Int).Lsh(big.NewInt(7), 80),
		At: time.Date(2027, 1, 5, 12, 0, 0, 0, time.FixedZone("", 3600)),
	})
}

func addShape[C any](t *table, plain plainGroup, shape string, command C) {
	prefix := "command/" + shape + "/"
	t.add(prefix+"bytes+json", "", largeCalls, bytesAndJSON(plain, command))
	t.add(prefix+"struct", prefix+"bytes+json", largeCalls,
		newGroup(t, setup{}, ignore[C]).propose(leader, largeInFlight, command))
}

// A union is one of several kinds of commands.
type union struct {
	Place  *order  `json:"place,omitempty"`
	Rename *rename `json:"rename,omitempty"`
	Cancel *string `json:"cancel,omitempty"`
}

type rename struct{ Key, Name string }

// A put is a part of a transaction of a key-value store.
type put struct {
	Key     string
	Value   []byte
	Version *int64
}

func newBatch(count int) (batch []put) {
	for k := range count {
		batch = append(batch, put{stringKey(k), fmt.Appendf(nil, "%32d", k), new(int64(k))})
	}
	return batch
}

func newFloats(count int) (floats []float64) {
	for k := range count {
		floats = append(floats, 1/float64(k+3))
	}
	return floats
}

func newCounts(count int) map[int64]int {
	counts := map[int64]int{}
	for k := range count {
		counts[intKey(k)] = k
	}
	return counts
}

// A tree is a recursive type, like an expression.
type tree struct {
	Name     string
	Children []*tree `json:",omitempty"`
}

func newTree(height int) *tree {
	if height == 1 {
		return &tree{Name: "leaf"}
	}
	return &tree{"branch", []*tree{newTree(height - 1), newTree(height - 1)}}
}

// An envelope leaves the decoding of its body to the apply function.
type envelope struct {
	Kind string
	Body json.RawMessage
}

// A payment has fields that encode themselves.
type payment struct {
	From   netip.Addr
	Amount *big.Int
	At     time.Time
}
