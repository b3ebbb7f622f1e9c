package link

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"reflect"
	"runtime"
	"slices"
	"sync"
	"testing"

	"example.com/raftactor/node"
)

// fill sets the fields of a value to random ones.
func fill(r *rand.Rand, v reflect.Value) {
	switch v.Kind() {
	case reflect.Uint8:
		v.SetUint(r.Uint64N(3) + 1)
	case reflect.Uint32:
		v.SetUint(uint64(r.Uint32()))
	case reflect.Uint64:
		v.SetUint(r.Uint64() >> r.IntN(64))
	case reflect.Int64:
		v.SetInt(r.Int64() >> r.IntN(63))
	case reflect.Bool:
		v.SetBool(r.IntN(2) == 0)
	case reflect.String:
		v.SetString(string(randomBytes(r)))
	case reflect.Slice:
		if v.Type().Elem().Kind() == reflect.Uint8 {
			v.SetBytes(randomBytes(r))
			return
		}
		v.Set(reflect.MakeSlice(v.Type(), r.IntN(4), 4))
		for i := range v.Len() {
			fill(r, v.Index(i))
		}
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(r, v.Elem())
	case reflect.Struct:
		for _, field := range v.Fields() {
			fill(r, field)
		}
	}
}

func randomBytes(r *rand.Rand) []byte {
	b := make([]byte, r.IntN(20))
	for i := range b {
		b[i] = byte(r.Uint32())
	}
	return b
}

// randomEnvelope returns an envelope with a message of each kind, and everything else.
func randomEnvelope(r *rand.Rand) *node.PeerEnvelope {
	e := &node.PeerEnvelope{Group: "g", From: 1, To: 2, Stopped: r.IntN(2) == 0}
	for _, create := range newMessage[1:] {
		m := create()
		fill(r, reflect.ValueOf(m).Elem())
		e.Messages = append(e.Messages, normalize(m))
	}
	fill(r, reflect.ValueOf(&e.Chunk).Elem())
	normalize(e.Chunk.Snapshot)
	fill(r, reflect.ValueOf(&e.Ack).Elem())
	fill(r, reflect.ValueOf(&e.Checksum).Elem())
	return e
}

// normalize makes a random message a possible one.
func normalize(m node.Message) node.Message {
	m.Head().From, m.Head().To, m.Head().FromSystem = 1, 2, "" // only the receiver knows the system
	switch m := m.(type) {
	case *node.AppendEntries:
		for i := range m.Entries {
			m.Entries[i].Index = m.PrevIndex + node.Index(i+1)
		}
	case *node.HeartbeatReply:
		m.Fitness.Diverged = false // only the member itself needs it
	case *node.InstallSnapshot:
		m.Meta.Configuration, m.Meta.Handle = node.Voters(1, 2, 3), nil
	}
	return m
}

// Decoding reverses encoding.
func TestEnvelopesSurviveTheirEncoding(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		want := randomEnvelope(r)
		forwards := []answer{{number: 7, data: []byte("request")}}
		f := newFrame(nil)
		f.encodeEnvelope(want, forwards)
		in, err := newFrameReader(bytes.NewReader(f.frame()), 1<<20).read()
		if err != nil {
			t.Fatal(err)
		}
		in.decodeParts(func(kind uint8) {
			got, gotForwards, unknown := in.decodeEnvelope()
			if kind != partEnvelope || unknown != 0 || in.failed {
				t.Fatalf("kind %d, %d unknown parts, failed: %t", kind, unknown, in.failed)
			}
			if !reflect.DeepEqual(got.Messages, want.Messages) {
				for i := range want.Messages {
					if !reflect.DeepEqual(got.Messages[i], want.Messages[i]) {
						t.Errorf("got  %+v\nwant %+v", got.Messages[i], want.Messages[i])
					}
				}
			}
			got.Messages, want.Messages = nil, nil
			if !reflect.DeepEqual(got, want) || !reflect.DeepEqual(gotForwards, forwards) {
				t.Errorf("got %+v, %v, want %+v", got, gotForwards, want)
			}
		})
	}
}

// A newer version may add fields, parts and kinds of messages.
func TestNewerPeersAreUnderstood(t *testing.T) {
	f := newFrame(nil)
	f.encodePart(200, func() { f.data = append(f.data, "a new part"...) })
	f.encodePart(partEnvelope, func() {
		group, id := "g", node.ID(1)
		f.string(&group)
		f.uvarint(&id)
		f.uvarint(&id)
		f.encodePart(50, func() { f.data = append(f.data, "a new kind of message"...) })
		f.encodePart(8, func() {
			f.message(&node.HeartbeatReply{Round: 3, Commit: 4})
			f.data = append(f.data, "a new field"...)
		})
		f.encodePart(8, func() { // without its last ten fields
			f.message(&node.HeartbeatReply{Round: 5, Version: 1})
			f.data = f.data[:len(f.data)-10]
		})
	})
	in := &coder{decodes: true, data: f.frame()[prefixBytes:]}
	in.decodeParts(func(kind uint8) {
		if kind == 200 {
			return
		}
		e, _, unknown := in.decodeEnvelope()
		if unknown != 1 || len(e.Messages) != 2 {
			t.Fatalf("%d messages and %d unknown parts, want 2 and 1", len(e.Messages), unknown)
		}
		first, second := e.Messages[0].(*node.HeartbeatReply), e.Messages[1].(*node.HeartbeatReply)
		if first.Round != 3 || first.Commit != 4 || second.Round != 5 || second.Version != 0 {
			t.Errorf("got %+v and %+v", first, second)
		}
	})
	if in.failed {
		t.Error("the frame counts as malformed")
	}
}

// Entries keep no memory of the connection, and none of other groups.
func TestEntriesOwnTheirData(t *testing.T) {
	f := newFrame(nil)
	f.encodeEnvelope(&node.PeerEnvelope{Group: "g", From: 1, To: 2, Messages: []node.Message{
		&node.AppendEntries{Entries: []node.Entry{{Index: 1, Kind: node.EntryCommand, Data: []byte("one")}}},
	}}, nil)
	other := make([]byte, 100_000)
	f.encodePart(200, func() { f.bytes(&other) })
	frame := f.frame()
	in := &coder{decodes: true, data: frame[prefixBytes:]}
	var entry node.Entry
	in.decodeParts(func(kind uint8) {
		if kind == partEnvelope {
			e, _, _ := in.decodeEnvelope()
			entry = e.Messages[0].(*node.AppendEntries).Entries[0]
		}
	})
	clear(frame)
	if string(entry.Data) != "one" || cap(entry.Data) > 64 {
		t.Errorf("got %q with a capacity of %d", entry.Data, cap(entry.Data))
	}
}

func TestFramesAreLimited(t *testing.T) {
	for name, test := range map[string]struct {
		input []byte
		want  error
	}{
		"end":          {nil, io.EOF},
		"short length": {[]byte{1, 0}, io.EOF},
		"too large":    {[]byte{0, 0, 0, 9}, errMalformed},
		"cut off":      {[]byte{10, 0, 0, 0, 1, 2}, io.ErrUnexpectedEOF},
	} {
		if _, err := newFrameReader(bytes.NewReader(test.input), 1000).read(); !errors.Is(err, test.want) {
			t.Errorf("%s: got %v, want %v", name, err, test.want)
		}
	}
}

// No frame causes a panic, or needs memory out of proportion to its size.
func FuzzFramesAreHarmless(f *testing.F) {
	r := rand.New(rand.NewPCG(5, 6))
	for range 50 {
		frame := newFrame(nil)
		frame.encodeEnvelope(randomEnvelope(r), nil)
		data := frame.frame()[prefixBytes:]
		f.Add(slices.Clone(data))
		data[r.IntN(len(data))] = byte(r.Uint32())
		f.Add(data)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		c := &coder{decodes: true, data: data}
		c.decodeParts(func(kind uint8) {
			switch kind {
			case partHello:
				c.hello(&hello{})
			case partEnvelope:
				c.decodeEnvelope()
			case partAnswer:
				c.answer(&answer{})
			case partActorMessage:
				c.actorMessage(&actorMessage{})
			}
		})
		runtime.ReadMemStats(&after)
		got, want := after.TotalAlloc-before.TotalAlloc, uint64(1<<20+100*len(data))
		if got > want {
			t.Errorf("got %d allocated bytes for %d, want at most %d", got, len(data), want)
		}
	})
}

// The queue, and the writers of other connections, read a message while it is encoded. The race
// detector finds an encoder that writes to it.
func TestEncodingOnlyReadsAnEnvelope(t *testing.T) {
	e := randomEnvelope(rand.New(rand.NewPCG(1, 2)))
	e.Room = &node.DiskRoom{WantedBytes: 1, IsFull: true}
	var frames [2][]byte
	var writers sync.WaitGroup
	for k := range frames {
		writers.Go(func() {
			f := newFrame(nil)
			f.encodeEnvelope(e, nil)
			frames[k] = f.frame()
		})
	}
	writers.Wait()
	if !bytes.Equal(frames[0], frames[1]) {
		t.Errorf("two encodings differ:\n%x\n%x", frames[0], frames[1])
	}
}
