package value

import (
	"encoding/binary"
	"testing"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/value/codec"
	"example.com/raftactor/internal/value/paging"
)

// A shortStatus is the historyStatus of release 0.12.
type shortStatus struct {
	Applied, _       raft.Index
	Origin           codec.Origin
	_, HasBegunEmpty bool
}

func TestTheStatusOfAHistoryCrossesReleases(t *testing.T) {
	short := shortStatus{Applied: 7, Origin: codec.OriginNew, HasBegunEmpty: true}
	long := historyStatus{Applied: 7, Origin: codec.OriginNew, HasBegunEmpty: true}
	data, _ := binary.Append(nil, binary.BigEndian, short)
	page, err := new(paging.Sender).Send(data)
	if got, err := decodeHistoryStatus(raft.Result{Data: page}, err); got != long || err != nil {
		t.Errorf("got %+v, %v, want %+v", got, err, long)
	}

	long.HasOutline, long.Outline.First = true, 5
	data, _ = binary.Append(nil, binary.BigEndian, long)
	var got shortStatus
	if _, err := binary.Decode(data, binary.BigEndian, &got); got != short || err != nil {
		t.Errorf("got %+v, %v, want %+v", got, err, short)
	}
}
