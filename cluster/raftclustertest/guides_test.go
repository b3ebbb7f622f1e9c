package raftclustertest_test

import (
	"os"
	"strings"
	"testing"
)

func TestTheGuideShowsTheTestedPayment(t *testing.T) {
	const guide, first = "../../docs/grains/durable.md", "func (o *order) place"
	_, rest, isShown := strings.Cut(readFile(t, guide), first)
	code, _, _ := strings.Cut(rest, "```")
	if !isShown || !strings.Contains(readFile(t, "payment_test.go"), first+code) {
		t.Errorf("%s and payment_test.go have different code from %q on", guide, first)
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
