package codec

import (
	"bytes"
	"encoding/json"
	"errors"
	"runtime"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor/internal/harness/sampletest"
)

// largeCommands returns pointers to commands that each have about so many bytes of data.
func largeCommands(size int) map[string]any {
	text := strings.Repeat("<b>\u2028\"\n", size/8)
	raw := json.RawMessage(`[ "` + strings.Repeat(`<b> \"\\`, size/8) + `" ]`)
	return map[string]any{
		"text":          &struct{ Text string }{text},
		"bytes":         new([]byte(text)),
		"key":           &map[string]int{text: 1},
		"list":          new(make([]int16, size/2)),
		"raw JSON":      &struct{ Raw json.RawMessage }{raw},
		"message":       new(wrapperspb.String(text)),
		"inner message": &struct{ M *wrapperspb.StringValue }{wrapperspb.String(text)},
	}
}

func TestAnOversizedCommandCostsLessThanItsSize(t *testing.T) {
	sampletest.SkipIfQuick(t)
	const size = 24 << 20
	for name, command := range largeCommands(size) {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := Settings{}.MarshalCommandWithin(command, 1<<20)
		runtime.ReadMemStats(&after)
		if bytes := after.TotalAlloc - before.TotalAlloc; !errors.Is(err, ErrTooLarge) || bytes >= size {
			t.Errorf("%s: got %.100v after allocating %d MiB", name, err, bytes>>20)
		}
	}
}

func TestACommandOfExactlyItsLimitIsEncoded(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, command := range largeCommands(1<<20 + 64) {
		want, err := Settings{}.MarshalCommand(command)
		got, limitErr := Settings{}.MarshalCommandWithin(command, len(want))
		if err != nil || limitErr != nil || !bytes.Equal(got, want) {
			t.Errorf("%s: got %d bytes and %.100v, want %d and %v", name, len(got), limitErr,
				len(want), err)
		}
	}
}
