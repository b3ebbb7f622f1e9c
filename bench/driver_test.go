package main

import (
	"strings"
	"testing"
)

func TestTheLimitEndsATurnAndNamesWhatIsMissing(t *testing.T) {
	var out, log strings.Builder
	args := "-workloads W1 -contenders null -payload 16 -concurrency 1 -duration 1h -limit 100ms -markdown -"
	code := run(strings.Fields(args), &out, &log)
	const want = "null has failed in W1, 16 bytes, 1 outstanding: no turn within the limit of 100ms."
	if code != exitFailed || !strings.Contains(out.String(), want) {
		t.Errorf("got the exit code %d and\n%s%s\nwant %q", code, &out, &log, want)
	}
}
