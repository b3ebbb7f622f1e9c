package routing

import "testing"

func TestDestinationsKeepKindAndIdentityApart(t *testing.T) {
	for _, want := range []Destination{{7, "c", "a.b"}, {7, "b.c", "a"}, {1 << 40, "a 1 b", ""}} {
		if got := ParseDestination(want.String()); got != want {
			t.Errorf("got %#v, want %#v", got, want)
		}
	}
	for _, text := range []string{"", "1", "1 9 a", "1 -1 a", "? 1 a"} {
		if got := ParseDestination(text); got != (Destination{}) {
			t.Errorf("%q: got %#v, want none", text, got)
		}
	}
}
