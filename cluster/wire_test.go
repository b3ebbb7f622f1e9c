package raftcluster

import "testing"

func TestDestinationsKeepKindAndIdentityApart(t *testing.T) {
	for _, want := range []destination{{7, "c", "a.b"}, {7, "b.c", "a"}, {1 << 40, "a 1 b", ""}} {
		if got := parseDestination(want.String()); got != want {
			t.Errorf("got %#v, want %#v", got, want)
		}
	}
	for _, text := range []string{"", "1", "1 9 a", "1 -1 a", "? 1 a"} {
		if got := parseDestination(text); got != (destination{}) {
			t.Errorf("%q: got %#v, want none", text, got)
		}
	}
}
