package link

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"example.com/raftactor/internal/platform/delivery"
)

func TestHeadersBeyondALimitAreLeftOut(t *testing.T) {
	all := map[string]string{}
	var unchecked coder
	for k := range delivery.HeadersMax + 1 {
		if got := encodeHeaders(all).decode(); !maps.Equal(got, all) {
			t.Errorf("got %v, want %v", got, all)
		}
		key, value := fmt.Sprint("key", k), fmt.Sprint(k)
		all[key] = value
		unchecked.string(&key)
		unchecked.string(&value)
	}
	large := map[string]string{"key": strings.Repeat("x", delivery.HeadersBytesMax)}
	if encodeHeaders(all) != nil || encodeHeaders(large) != nil {
		t.Error("got an encoding of too many headers, or of too large ones")
	}
	for _, invalid := range []headers{unchecked.data, headers("\x05key"), make(headers, 1<<20)} {
		if got := invalid.decode(); got != nil {
			t.Errorf("%.20q: got %v, want no headers", invalid, got)
		}
	}
}
