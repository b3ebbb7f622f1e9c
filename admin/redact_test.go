package admin

import (
	"slices"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"

	raft "example.com/raftactor/actor"
)

func TestALogRecordKeepsOnlyItsMessageAndItsNumbers(t *testing.T) {
	for text, want := range map[string]string{
		"started":                              "started",
		"leader changed leader=2 term=3":       "leader changed leader=2 term=3",
		"failed index=7 error=key a=b index=9": "failed index=7 details=hidden",
		"failed error=4711":                    "failed details=hidden",
		"failed peer=1@example.com":            "failed details=hidden",
		"failed panic=a\nb":                    "failed details=hidden",
	} {
		if got := (record{Text: text}).redacted().Text; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// A new text in the status must be hidden by redactStatus, unless it cannot contain any data.
func TestEachTextOfAStatusIsHiddenOrHarmless(t *testing.T) {
	hidden := []string{"notes", "problems.detail", "events.text"}
	harmless := []string{
		"group", "address", "listen_address", "release", "unfit_reason", "members.address",
		"events.level", "problems.awaited_import.founders.address",
	}
	var visit func(prefix string, m protoreflect.MessageDescriptor)
	visit = func(prefix string, m protoreflect.MessageDescriptor) {
		for i := range m.Fields().Len() {
			f := m.Fields().Get(i)
			switch path := prefix + string(f.Name()); f.Kind() {
			case protoreflect.MessageKind:
				visit(path+".", f.Message())
			case protoreflect.StringKind, protoreflect.BytesKind:
				if !slices.Contains(hidden, path) && !slices.Contains(harmless, path) {
					t.Errorf("got the new text %s", path)
				}
			}
		}
	}
	visit("", new(raft.Status).ProtoReflect().Descriptor())
}
