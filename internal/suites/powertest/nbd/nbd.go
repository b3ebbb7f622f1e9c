// Package nbd serves a block device to QEMU over the Network Block Device protocol.
//
// It uses the old-style handshake, which needs no negotiation. It offers flushes and no forced unit
// access, so a flush is the only way in which the client can make a write durable.
package nbd

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
)

// A Device is a block device. Its methods do not keep data.
type Device interface {
	Size() int64
	Read(data []byte, offset int64) error
	Write(data []byte, offset int64) error
	Flush() error
}

const (
	greetingMagic = 0x4e42444d41474943 // "NBDMAGIC"
	oldStyleMagic = 0x00420281861253
	requestMagic  = 0x25609513
	replyMagic    = 0x67446698

	flagHasFlags  = 1 << 0
	flagSendFlush = 1 << 2
)

type command uint16

const (
	commandRead command = iota
	commandWrite
	commandDisconnect
	commandFlush
)

type greeting struct {
	Magic, Style uint64
	Size         int64
	Flags        uint32
	_            [124]byte
}

// A request is followed by its data, if it is a write.
type request struct {
	Magic   uint32
	Flags   uint16
	Command command
	Cookie  uint64
	Offset  int64
	Length  uint32
}

// A reply is followed by its data, if it answers a read.
type reply struct {
	Magic, Error uint32
	Cookie       uint64
}

// Serve executes a client's requests in order, until the client disconnects. An error of the device
// ends the connection.
func Serve(conn io.ReadWriter, device Device) error {
	hello := greeting{
		Magic: greetingMagic, Style: oldStyleMagic, Size: device.Size(),
		Flags: flagHasFlags | flagSendFlush,
	}
	if err := send(conn, hello, nil); err != nil {
		return err
	}
	for in := bufio.NewReader(conn); ; {
		var r request
		switch err := binary.Read(in, binary.BigEndian, &r); {
		case err == io.EOF || err == nil && r.Command == commandDisconnect:
			return nil
		case err != nil:
			return err
		}
		data, err := execute(r, in, device)
		if err != nil {
			return err
		}
		if err := send(conn, reply{Magic: replyMagic, Cookie: r.Cookie}, data); err != nil {
			return err
		}
	}
}

// execute returns the data of the reply.
func execute(r request, in io.Reader, device Device) ([]byte, error) {
	if r.Magic != requestMagic || r.Offset < 0 || int64(r.Length) > device.Size()-r.Offset {
		return nil, fmt.Errorf("invalid NBD request %+v", r)
	}
	data := make([]byte, r.Length)
	switch r.Command {
	case commandRead:
		return data, device.Read(data, r.Offset)
	case commandWrite:
		if _, err := io.ReadFull(in, data); err != nil {
			return nil, err
		}
		return nil, device.Write(data, r.Offset)
	case commandFlush:
		return nil, device.Flush()
	}
	return nil, fmt.Errorf("unsupported NBD command %d", r.Command)
}

func send(w io.Writer, header any, data []byte) error {
	message, err := binary.Append(nil, binary.BigEndian, header)
	if err != nil {
		return err
	}
	_, err = w.Write(append(message, data...))
	return err
}
