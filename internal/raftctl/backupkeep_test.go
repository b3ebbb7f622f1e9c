package raftctl

import (
	"slices"
	"testing"
	"time"

	"example.com/raftactor"
)

func TestTheLastBackupOfAReplacedGroupStays(t *testing.T) {
	simulate(t, func(t *testing.T) {
		dir := t.TempDir()
		var want []string
		for _, report := range []string{"", `last backup of the former group "list"`} {
			o := raftactor.Options{Address: freeAddress(t)}
			propose(t, foundList(t, o), "a")
			var name string
			for range 3 {
				time.Sleep(time.Minute)
				name = time.Now().UTC().Format(backupTimeLayout)
				timed(t, exitOK, report, "backup", "--all", dir, "--keep=1", "--insecure", "--at",
					o.Address)
			}
			want = append(want, name)
		}
		if got := namesIn(t, dir); !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	})
}
