package replay

import (
	"encoding/hex"
	"reflect"
	"strings"
	"testing"

	"example.com/raftactor/actor/internal/apply"
	"example.com/raftactor/node"
)

// These are the parts of a record, as /persist/FORMAT.md specifies them.
const (
	headerHex = "0900000000000000 0200000000000000 0400000000000000 07000000 " +
		"01 0300000000000000 efbeadde00000000 "
	schemeHex = "06000000 "
	skipsHex  = "0500000000000000"
)

func sampleRecord(layout uint8, scheme uint32) record {
	r := record{scheme: scheme, skips: []node.Index{5}}
	r.recordHeader = recordHeader{
		Layout: layout, Through: 9, Term: 2, ProvenAfter: 4, Version: 7,
		HasResults: true, Results: apply.ResultSum{Snapshot: 3, Total: 0xdeadbeef},
	}
	return r
}

func TestRecordsOfEachLayoutAreRead(t *testing.T) {
	for name, c := range map[string]struct {
		hex  string
		want record
	}{
		"the current layout": {"02" + headerHex + schemeHex + skipsHex, sampleRecord(2, 6)},
		"release 0.12":       {"01" + headerHex + skipsHex, sampleRecord(1, 0)},
		"a later layout":     {"03" + headerHex + schemeHex + skipsHex, record{}},
		"a missing scheme":   {"02" + headerHex, record{}},
		"no record":          {"", record{}},
	} {
		data, err := hex.DecodeString(strings.ReplaceAll(c.hex, " ", ""))
		if got := decodeRecord(data); err != nil || !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: got %+v, %v, want %+v", name, got, err, c.want)
		}
	}
}

func TestARecordIsWrittenAsSpecified(t *testing.T) {
	r := sampleRecord(recordLayout, 6)
	want := strings.ReplaceAll("02"+headerHex+schemeHex+skipsHex, " ", "")
	if got := hex.EncodeToString(r.encode()); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
