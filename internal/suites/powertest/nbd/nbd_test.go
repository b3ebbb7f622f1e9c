package nbd

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
)

// A callLog is a device of 4 KiB that records its calls.
type callLog []string

func (*callLog) Size() int64 { return 4096 }

func (l *callLog) Read(data []byte, offset int64) error {
	copy(data, "xy")
	*l = append(*l, fmt.Sprintf("read %d at %d", len(data), offset))
	return nil
}

func (l *callLog) Write(data []byte, offset int64) error {
	*l = append(*l, fmt.Sprintf("write %s at %d", data, offset))
	return nil
}

func (l *callLog) Flush() error {
	*l = append(*l, "flush")
	return nil
}

func fromHex(t *testing.T, lines ...string) []byte {
	t.Helper()
	data, err := hex.DecodeString(strings.ReplaceAll(strings.Join(lines, ""), " ", ""))
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func serve(requests []byte) (calls callLog, replies []byte, err error) {
	var out bytes.Buffer
	err = Serve(struct {
		io.Reader
		io.Writer
	}{bytes.NewReader(requests), &out}, &calls)
	return calls, out.Bytes(), err
}

func TestRequestsReachTheDeviceInOrder(t *testing.T) {
	calls, replies, err := serve(fromHex(t,
		// magic, flags, command, cookie, offset, length, data
		"25609513 0000 0001 0000000000000007 0000000000000200 00000002 6162",
		"25609513 0000 0003 0000000000000008 0000000000000000 00000000",
		"25609513 0000 0000 0000000000000009 0000000000000ffe 00000002",
		"25609513 0000 0002 000000000000000a 0000000000000000 00000000"))
	wantCalls := callLog{"write ab at 512", "flush", "read 2 at 4094"}
	if err != nil || !slices.Equal(calls, wantCalls) {
		t.Errorf("got %q and %v, want %q", calls, err, wantCalls)
	}
	want := fromHex(t,
		"4e42444d41474943 0000420281861253 0000000000001000 00000005", strings.Repeat("00", 124),
		"67446698 00000000 0000000000000007",
		"67446698 00000000 0000000000000008",
		"67446698 00000000 0000000000000009 7879")
	if !bytes.Equal(replies, want) {
		t.Errorf("got the replies %x, want %x", replies, want)
	}
}

func TestAnInvalidRequestEndsTheConnection(t *testing.T) {
	for name, request := range map[string]string{
		"wrong magic":     "00000000 0000 0000 0000000000000001 0000000000000000 00000002",
		"beyond the end":  "25609513 0000 0000 0000000000000001 0000000000000fff 00000002",
		"unknown command": "25609513 0000 0004 0000000000000001 0000000000000000 00000002",
		"truncated write": "25609513 0000 0001 0000000000000001 0000000000000000 00000002 61",
	} {
		if calls, _, err := serve(fromHex(t, request)); err == nil || len(calls) > 0 {
			t.Errorf("%s: got the calls %q and %v, want only an error", name, calls, err)
		}
	}
}
