package value

import (
	"bytes"
	"encoding/json"
	"reflect"
	"runtime"
	"runtime/debug"
	"testing"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/value/codec"
	"example.com/raftactor/internal/value/result"
)

type listCommand struct{ Names []string }

const (
	listJSON  = `{"Names":["the first name","the second name"]}`
	newerJSON = `{"Names":["the first name"],"Unknown":1}`
)

// A countingCodec counts its decodings.
type countingCodec struct {
	Codec
	count *int
}

func (c countingCodec) Unmarshal(data []byte, v any) error {
	*c.count++
	return json.Unmarshal(data, v)
}

// withStreams returns a definition with enough streams to share. Only the test collects garbage.
func withStreams(t *testing.T, own Codec) *definition {
	percent := debug.SetGCPercent(-1)
	t.Cleanup(func() { debug.SetGCPercent(percent) })
	cells := newCells(reflect.TypeFor[listCommand](), nil)
	d := &definition{
		cfg: Config{LacksMeta: true}, encoding: EncodingOf(own), commands: cells, results: cells,
	}
	for range sharingStreamsMin {
		d.addStream()
	}
	return d
}

func TestStreamsDecodeACommandAndItsResultOnce(t *testing.T) {
	count := 0
	d := withStreams(t, countingCodec{count: &count})
	r := Record{
		of:      d,
		Command: raft.Command{Index: 1, Data: []byte(listJSON)},
		Result:  result.EncodeValue([]byte(listJSON)),
	}
	expectDecodings := func(when string, want int) {
		t.Helper()
		count = 0
		for range 3 {
			command, _ := r.DecodeCommand()
			outcome, _ := r.DecodeResult(r.Reply())
			for _, cell := range []*Cell{command, outcome} {
				names := cell.Keep().(*listCommand).Names
				if names[0] != "the first name" {
					t.Errorf("%s: got %q, which a different stream has written", when, names[0])
				}
				names[0] = "changed"
			}
		}
		if count != want {
			t.Errorf("%s: got %d decodings, want %d", when, count, want)
		}
	}
	expectDecodings("at first", 2)
	r.Command.Data = bytes.Replace(r.Command.Data, []byte("second"), []byte("latest"), 1)
	expectDecodings("for a different command at the same index", 1)
	runtime.GC()
	expectDecodings("after a garbage collection", 2)
	d.countStreams(-1)
	expectDecodings("with few streams", 6)
}

func TestAWatcherGetsNoCommandThatLacksAField(t *testing.T) {
	d, c := withStreams(t, nil), &raft.Command{Index: 1, Data: []byte(newerJSON)}
	if _, err := d.decodeStreamed(c, codec.OriginUnknown, false); err != nil {
		t.Fatal(err)
	}
	if _, err := d.decodeStreamed(c, codec.OriginUnknown, true); err == nil {
		t.Error("got the subscriber's command, want the error of its unknown field")
	}
}

func TestAWatcherGetsNoCopyOfACodecsSlices(t *testing.T) {
	count := 0
	d, c := withStreams(t, countingCodec{count: &count}), &raft.Command{Data: []byte(listJSON)}
	for range 3 {
		if _, err := d.decodeStreamed(c, codec.OriginUnknown, true); err != nil {
			t.Fatal(err)
		}
	}
	if count != 3 {
		t.Errorf("got %d decodings, want 3", count)
	}
}

// The origin decides the zones of decoded times.
func TestStreamsWithDifferentOriginsShareNoCommand(t *testing.T) {
	count := 0
	d, c := withStreams(t, countingCodec{count: &count}), &raft.Command{Data: []byte(listJSON)}
	for _, origin := range []codec.Origin{codec.OriginOld, codec.OriginNew} {
		if _, err := d.decodeStreamed(c, origin, false); err != nil {
			t.Fatal(err)
		}
	}
	if count != 2 {
		t.Errorf("got %d decodings, want 2", count)
	}
}

func TestAStreamMayReuseItsBufferForADifferentCommand(t *testing.T) {
	d, c := withStreams(t, nil), &raft.Command{Data: []byte(listJSON)}
	for _, want := range []string{"the first name", "the other name"} {
		copy(c.Data[len(`{"Names":["`):], want)
		command, err := d.decodeStreamed(c, codec.OriginUnknown, false)
		if err != nil {
			t.Fatal(err)
		}
		if got := command.Keep().(*listCommand).Names[0]; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
