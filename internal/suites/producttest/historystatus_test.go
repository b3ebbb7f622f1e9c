package producttest

import (
	"encoding/binary"
	"testing"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/value/paging"
)

// A client of 0.11 that is promised a history computes no results itself. Without HistoryBytes, the
// members of 0.11 have none, so the client would get a gap when an upgraded canary stops.
func TestOnlyHistoryBytesPromisesAHistoryToAClientOfTheLastRelease(t *testing.T) {
	const requestHistory = paging.Tag + "y"
	simulate(t, func(t *testing.T) {
		for historyBytes, want := range map[int]bool{0: false, 1 << 20: true} {
			system, options := newSystem(t), raftactor.Options{HistoryBytes: historyBytes}
			v := closing(t)(raftactor.Open(system, "sum", options, addUp))
			add(t, v, 1)
			client := raft.NewClient(system, v.PID())
			t.Cleanup(client.Close)
			reply, err := client.Query(patient(t), []byte(requestHistory))
			must(t, err)
			var got struct {
				Applied, LastCommand uint64
				Origin               uint8
				IsKept               bool
			}
			_, err = binary.Decode(paging.DataOf(reply.Data), binary.BigEndian, &got)
			must(t, err)
			if got.IsKept != want || got.LastCommand != v.WriteIndex() {
				t.Errorf("HistoryBytes %d: got %+v, want IsKept %t and the last command at %d",
					historyBytes, got, want, v.WriteIndex())
			}
		}
	})
}
