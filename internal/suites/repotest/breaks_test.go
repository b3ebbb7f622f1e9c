package repotest

import (
	"fmt"
	"testing"
)

func TestTheListAcceptsExactlyItsBreaks(t *testing.T) {
	const (
		add = "released, but changed or removed: " +
			"restore each name, or add its line to .ci/breaks:\n"
		bad = ", want SCOPE: BREAK with a scope among [go go-cluster raftctl admin]"
		// accepted is how a nil error prints.
		accepted = "<nil>"
	)
	type breaks = []string
	for name, c := range map[string]struct {
		list   string
		breaks breaks
		want   string
	}{
		"only comments":     {"# go: A: removed\n\n", nil, accepted},
		"a listed break":    {"# why\n  go: A: removed\r\n", breaks{"A: removed"}, accepted},
		"unlisted breaks":   {"go: A", breaks{"A", "B", "C"}, add + "go: B\ngo: C"},
		"a part of a break": {"go: B", breaks{"AB", "B", "BC"}, add + "go: AB\ngo: BC"},
		"a different scope": {"go-cluster: A", breaks{"A"}, add + "go: A"},
		"a wildcard":        {"go: a.*_name", breaks{"a.B_name", "a.C_name"}, accepted},
		"a literal dot":     {"go: a.*", breaks{"a.B", "ab.C"}, add + "go: ab.C"},
		"overlapping lines": {"go: A*\ngo: AB", breaks{"AB"}, accepted},
		"a receiver": {
			"go: (*Store).*",
			breaks{"(*Store).Close", "(*MemoryStore).Close"},
			add + "go: (*MemoryStore).Close",
		},
		"a stale line": {
			"go: A\ngo: B*", breaks{"A"}, `.ci/breaks:2: "B*" matches no break: delete the line`,
		},
		"protobuf": {"\nprotobuf: A", nil, `.ci/breaks:2: got "protobuf: A"` + bad},
		"no break": {"go", nil, `.ci/breaks:1: got "go"` + bad},
	} {
		if got := fmt.Sprint(checkBreaks(c.list, Go, c.breaks)); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
