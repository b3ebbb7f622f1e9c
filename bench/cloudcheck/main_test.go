package main

import (
	"os"
	"strings"
	"testing"

	"example.com/raftactor/bench/internal/cloud"
)

func TestMain(m *testing.M) {
	if cloud.IsChild() || isMember() {
		main()
	}
	os.Exit(m.Run())
}

func TestAllScenariosPassWithLittleData(t *testing.T) {
	if err := cloud.Check(); err != nil {
		t.Skip(err)
	}
	steps := 0
	for _, s := range scenarios {
		steps += len(s.steps)
	}
	var out strings.Builder
	code := run([]string{"-quick"}, &out, t.Output())
	if code != exitOK || strings.Count(out.String(), "longest command") != steps {
		t.Errorf("got the exit code %d and\n%s\nwant a result for each step", code, &out)
	}
}
