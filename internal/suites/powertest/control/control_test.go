package control

import (
	"bytes"
	"errors"
	"math"
	"testing"

	"example.com/raftactor/internal/suites/powertest/disk"
)

// A wire connects a client to a device, without a guest.
type wire struct{ device *Device }

func (w wire) ReadAt(p []byte, at int64) (int, error)  { return len(p), w.device.Read(p, at) }
func (w wire) WriteAt(p []byte, at int64) (int, error) { return len(p), w.device.Write(p, at) }

func connect(t *testing.T) (Client, *Device) {
	t.Helper()
	d, err := disk.Load(bytes.NewReader(make([]byte, disk.BlockBytes)))
	if err != nil {
		t.Fatal(err)
	}
	device := &Device{Disk: d, OnOrder: func() {}}
	return Client{Device: wire{device}, Sector: make([]byte, SectorBytes)}, device
}

func TestAClientRecordsAndCuts(t *testing.T) {
	client, device := connect(t)
	d, got := device.Disk, make([]byte, 2)
	err := errors.Join(
		client.Do(Record),
		d.Write([]byte("a"), 0), d.Flush(), d.Write([]byte("b"), 1),
		client.Do(Stop),
		client.Cut(disk.Cut{Epoch: 1, Seed: math.MaxUint64}),
		d.Read(got, 0))
	if want := "a\x00"; err != nil || string(got) != want {
		t.Errorf("got %q and %v, want %q", got, err, want)
	}
	if epoch, err := client.Epoch(); epoch != 1 || err != nil {
		t.Errorf("got the epoch %d and %v, want 1", epoch, err)
	}
}

func TestOnlyTheOrderPassPasses(t *testing.T) {
	for verb, want := range map[Verb]bool{Format: false, Stop: false, Pass: true} {
		client, device := connect(t)
		if err := client.Do(verb); err != nil || device.HasPassed() != want {
			t.Errorf("%s: got %t and %v, want %t", verb, device.HasPassed(), err, want)
		}
	}
}
