package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestASummaryReplacesOnlyTheRowsThatWereMeasured(t *testing.T) {
	const row, other = "| `Value.Propose` in memory |", "| `Value.Read` at the leader | 5 |\n"
	name := filepath.Join(t.TempDir(), "README.md")
	if err := os.WriteFile(name, []byte(row+" 1 | 2 | 3 |\n"+other), 0o600); err != nil {
		t.Fatal(err)
	}
	err := writeSummary(name, report{Series: []*series{
		seriesOf(openJSON.name, 1, 500), seriesOf("etcd-io/raft-json", 1, 1000),
		seriesOf(openJSON.name, 1024, 90_000),
	}})
	got, _ := os.ReadFile(name)
	if want := row + " 500 (0.50 ~) |  |  |\n" + other; string(got) != want || err != nil {
		t.Errorf("got %q and %v, want %q", got, err, want)
	}
}

func TestTheProjectsReadmeHasARowForEachHeadline(t *testing.T) {
	page, err := os.ReadFile("../README.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, h := range headlines() {
		if !strings.Contains(string(page), "\n| "+h.title+" |") {
			t.Errorf("README.md has no row for %s", h.title)
		}
	}
}
