package value

import (
	"testing"

	"example.com/raftactor/internal/wire/querybatch"
)

// A member that replays its log rejects only the requests that IsLocalRead reports.
func TestALocalBatchIsALocalRead(t *testing.T) {
	batch := querybatch.Append(querybatch.NewLocal(0), requestLocalAnswer, []byte("name\x00"))
	if !new(Machine).IsLocalRead(batch) {
		t.Errorf("got no local read for %q", batch)
	}
}
