package raftclustertest_test

import (
	"os"
	"strings"
	"testing"
)

func TestTheGuidesShowTheTestedCode(t *testing.T) {
	for file, c := range map[string]struct{ guide, first string }{
		"topics_test.go":    {"grains/cluster.md", "type (\n\tTopics "},
		"payment_test.go":   {"grains/durable.md", "func (o *order) place"},
		"generated_test.go": {"programming/testing.md", "// factories has"},
	} {
		_, rest, isShown := strings.Cut(readFile(t, "../../docs/"+c.guide), c.first)
		code, _, _ := strings.Cut(rest, "```")
		if !isShown || !strings.Contains(readFile(t, file), c.first+code) {
			t.Errorf("%s and %s have different code from %q on", c.guide, file, c.first)
		}
	}
}

func readFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
