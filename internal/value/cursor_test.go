package value

import (
	"testing"

	raft "example.com/raftactor/actor"
)

// Programs store cursors, so later releases must read this text.
func TestTheTextOfACursorIsFrozen(t *testing.T) {
	const text = "fedcba9876543211-000000000000002a"
	want := cursor{group: 0xfedcba9876543211, index: 42}
	if got, err := parseCursor(text); got != want || err != nil || want.String() != text {
		t.Errorf("got %+v, %v and the text %s, want %s", got, err, want, text)
	}
}

func TestTheTextOfALongCursorIsFrozen(t *testing.T) {
	const text = "fedcba9876543211+000000000000002a-18f4a3c2b1d0e9f8"
	want := cursor{group: 0xfedcba9876543211, index: 42, time: 0x18f4a3c2b1d0e9f8}
	if got, err := parseCursor(text); got != want || err != nil {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
	invalid := []string{
		text + "0",
		"fedcba9876543211-000000000000002a-18f4a3c2b1d0e9f8",
		"fedcba9876543211+000000000000002a-18f4a3c2b1d0e9fg",
		"fedcba9876543211+000000000000002a-0000000000000000",
		"fedcba9876543211+0000000000000000-18f4a3c2b1d0e9f8",
		"0000000000000000+000000000000002a-18f4a3c2b1d0e9f8",
	}
	for length := 1; length < len(text); length++ {
		invalid = append(invalid, text[:length])
	}
	for _, text := range invalid {
		if got, err := parseCursor(text); err == nil {
			t.Errorf("got %+v for %s, want an error", got, text)
		}
	}
}

func TestCursorsShareAllocationsAndStayUnchanged(t *testing.T) {
	var texts cursorTexts
	all := make([]string, 0, 101)
	allocations := testing.AllocsPerRun(100, func() {
		all = append(all, texts.of(cursor{group: 1, index: raft.Index(len(all))}))
	})
	if allocations != 0 {
		t.Errorf("got %v allocations for each cursor, want less than 1", allocations)
	}
	for k, got := range all {
		if want := (cursor{group: 1, index: raft.Index(k)}).String(); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
