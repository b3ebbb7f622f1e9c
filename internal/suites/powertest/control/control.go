// Package control lets the guest operate the disk, which runs on the host.
//
// The guest has no network, so it uses a second block device with one sector. It writes an order
// to that sector, and reads the disk's epoch from it. Both are synchronous: when a write returns,
// the host has executed the order.
package control

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"sync/atomic"

	"example.com/raftactor/internal/suites/powertest/disk"
)

// SectorBytes is the size of the control device, and of each access to it.
const SectorBytes = 512

// A Verb is the kind of an order.
type Verb string

// The first verbs call the methods of [disk.Disk] with their names.
const (
	Format Verb = "format"
	Record Verb = "record"
	Stop   Verb = "stop"
	cut    Verb = "cut"
	// Pass reports that all checks have passed. A guest that ends without it has failed.
	Pass Verb = "pass"
)

type order struct {
	Verb Verb
	Cut  disk.Cut `json:",omitzero"`
}

// A Client is the guest's end of the control device. It is not safe for concurrent use.
type Client struct {
	Device interface {
		io.ReaderAt
		io.WriterAt
	}
	// Sector is a buffer of SectorBytes, with the alignment that Device needs.
	Sector []byte
}

// Do executes an order without arguments.
func (c Client) Do(verb Verb) error { return c.send(order{Verb: verb}) }

// Cut calls [disk.Disk.Cut].
func (c Client) Cut(how disk.Cut) error { return c.send(order{cut, how}) }

// Epoch calls [disk.Disk.Epoch].
func (c Client) Epoch() (int, error) {
	_, err := c.Device.ReadAt(c.Sector, 0)
	return int(int32(binary.BigEndian.Uint32(c.Sector))), err
}

func (c Client) send(o order) error {
	text, err := json.Marshal(o)
	if err != nil {
		return err
	}
	clear(c.Sector)
	copy(c.Sector, text)
	_, err = c.Device.WriteAt(c.Sector, 0)
	return err
}

// A Device is the host's end. It implements the Device of package nbd.
type Device struct {
	Disk *disk.Disk
	// OnOrder is called for each order, as a sign that the guest is alive.
	OnOrder   func()
	hasPassed atomic.Bool
}

// HasPassed reports whether the guest has sent [Pass].
func (d *Device) HasPassed() bool { return d.hasPassed.Load() }

// Size returns [SectorBytes].
func (*Device) Size() int64 { return SectorBytes }

// Flush does nothing.
func (*Device) Flush() error { return nil }

// Read stores the disk's epoch in sector.
func (d *Device) Read(sector []byte, _ int64) error {
	binary.BigEndian.PutUint32(sector, uint32(d.Disk.Epoch()))
	return nil
}

// Write executes the order in sector.
func (d *Device) Write(sector []byte, _ int64) error {
	var o order
	if err := json.Unmarshal(bytes.TrimRight(sector, "\x00"), &o); err != nil {
		return fmt.Errorf("decoding an order: %w", err)
	}
	d.OnOrder()
	switch o.Verb {
	case Format:
		d.Disk.Format()
	case Record:
		d.Disk.Record()
	case Stop:
		d.Disk.Stop()
	case cut:
		return d.Disk.Cut(o.Cut)
	case Pass:
		d.hasPassed.Store(true)
	default:
		return fmt.Errorf("unknown order %q", o.Verb)
	}
	return nil
}
