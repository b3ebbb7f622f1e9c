package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestEachPublishedRowExistsAndHasABaseline(t *testing.T) {
	tables, err := newTables(new(settings))
	if err != nil {
		t.Fatal(err)
	}
	baselines := map[string]string{}
	for _, table := range tables {
		for _, r := range table.rows {
			baselines[r.name] = r.baseline
		}
	}
	for _, name := range published {
		if baselines[name] == "" {
			t.Errorf("%s has no baseline", name)
		}
	}
}

var garbage []byte

func TestAFixtureCostsItsTurnNothing(t *testing.T) {
	const large, small = 64 << 20, 1 << 20
	table := &table{settings: new(settings)}
	inner := fixture(table, func() []byte { return make([]byte, large) })
	outer := fixture(table, func() []byte { return inner() })
	got := table.sample(func(n int) {
		outer()
		garbage = make([]byte, n*small)
	}, 4)
	if got.bytes < small || got.bytes > 2*small {
		t.Errorf("got %.0f bytes for an operation, want about %d", got.bytes, small)
	}
}

func TestThePageGetsTheMedianOfTheRoundsOwnRatios(t *testing.T) {
	samples := func(pause time.Duration, nanoseconds ...float64) (all []sample) {
		for _, cpu := range nanoseconds {
			all = append(all, sample{cost{cpu: cpu, allocations: 2}, pause})
		}
		return all
	}
	s := &settings{dir: t.TempDir(), markdown: filepath.Join(t.TempDir(), "page.md")}
	const begin, end = "text\n<!-- begin wide -->\n", "<!-- end wide -->\nmore text\n"
	check(os.WriteFile(s.markdown, []byte(begin+"old\n"+end), 0o600))
	check(publish(s, []result{
		{name: "alone", samples: samples(0, 1, 1, 1)},
		{"a", "b", samples(time.Second, 1000, 4000, 9000), samples(0, 500, 4000, 1000)},
	}))
	got := string(must(os.ReadFile(s.markdown)))
	const line = "--:|\n| a | 4 µs | 2 | b | 2.00 (1.00-9.00) | 1 s |\n\n`go run ./wide"
	if !strings.HasPrefix(got, begin+"\n| row |") || !strings.Contains(got, line) ||
		!strings.HasSuffix(got, ".\n\n"+end) {
		t.Errorf("got the page\n%s", got)
	}
}
