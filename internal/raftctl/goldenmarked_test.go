package raftctl

import (
	"context"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/structpb"

	"example.com/raftactor"
)

// A visit is a command of the group "visits" in marked.zip. The program that wrote the archive had
// no field At, so only the mark of its commands shows that the group uses fixed zones.
type visit struct {
	Guest string
	At    time.Time `json:",omitzero"`
}

type visits = raftactor.Value[structpb.ListValue, visit, bool]

// The snapshot and the backup have the first two guests, and the log has the third.
var goldenGuests = []string{"ann", "bob", "eve"}

// openVisits returns a value whose results report whether the time of a visit is in time.Local.
func openVisits(t *testing.T, dir string) *visits {
	t.Helper()
	v, err := raftactor.Open(newSystem(), "visits", raftactor.Options{Dir: dir},
		func(guests *structpb.ListValue, c visit) (bool, error) {
			guests.Values = append(guests.Values, structpb.NewStringValue(c.Guest))
			return c.At.Location() == time.Local, nil
		})
	must(t, err)
	t.Cleanup(func() { _ = v.Close(context.Background()) })
	return v
}

func expectGuests(t *testing.T, dir string, want []string) {
	t.Helper()
	v, got := openVisits(t, dir), []string{}
	must(t, v.Read(withDeadline(t), func(guests *structpb.ListValue) {
		for _, guest := range guests.Values {
			got = append(got, guest.GetStringValue())
		}
	}))
	if !slices.Equal(got, want) {
		t.Errorf("got the guests %v, want %v", got, want)
	}
	isLocal, err := v.Propose(withDeadline(t), visit{"joe", time.Now()})
	if isLocal || err != nil {
		t.Errorf("got a time in time.Local (%v) and the error %v, want a fixed zone", isLocal, err)
	}
}

func TestTheGoldenGroupWithMarkedCommandsOpensWhole(t *testing.T) {
	defer func(before *time.Location) { time.Local = before }(time.Local)
	time.Local = time.FixedZone("CET", 60*60) // in UTC, both rules give the same times
	simulate(t, func(t *testing.T) {
		archive, restored := unpackGolden(t, "bbe0dff/marked.zip", "."), t.TempDir()
		expectOutput(t, exitOK, "sound", "wal", "verify", archive+"/store")
		expectGuests(t, archive+"/store", goldenGuests)
		expectOutput(t, exitOK, "as of index", "restore", archive+"/backup", restored)
		expectGuests(t, restored, goldenGuests[:2])
	})
}
