package value

import (
	"bytes"
	"io"
	"reflect"

	"example.com/raftactor/internal/engine/client"
	"example.com/raftactor/internal/value/codec"
)

// A stateCopy is a state that belongs to its reader.
type stateCopy struct {
	stateHeader
	state  any
	origin codec.Origin
	// from is the member that has sent the state. It is zero for the release 0.2.
	from client.Origin
	// isPartial: the group's state has fields that this program does not know.
	isPartial bool
}

// copied returns a copy through the encoding, as a snapshot makes one, so that the two share
// nothing.
func (c stateCopy) copied(e *Encoding) (stateCopy, error) {
	var data bytes.Buffer
	if err := c.encode(e, &data); err != nil {
		return c, err
	}
	c.state = reflect.New(reflect.TypeOf(c.state).Elem()).Interface()
	_, err := e.decodeState(&data, c.state, stored)
	return c, err
}

// encodedBytes returns the size of the encoded state.
func (c stateCopy) encodedBytes(e *Encoding) (_ int64, err error) {
	defer recoverAs(&err, "the codec")
	var count byteCount
	err = c.encode(e, &count)
	return int64(count), err
}

// A byteCount discards what it gets.
type byteCount int64

func (c *byteCount) Write(p []byte) (int, error) {
	*c += byteCount(len(p))
	return len(p), nil
}

func (c stateCopy) encode(e *Encoding, to io.Writer) error {
	if e.own != nil {
		data, err := e.own.Marshal(c.state)
		if err == nil {
			_, err = to.Write(data)
		}
		return err
	}
	captured, err := e.settings.Capture(c.state, c.origin, nil)
	if err != nil {
		return err
	}
	defer captured.Release()
	_, err = captured.WriteTo(to)
	return err
}

// isRestoredAs reports whether a state has the encoded content of one that was decoded.
func (c stateCopy) isRestoredAs(e *Encoding, decoded any) bool {
	restored, err := c.copied(e)
	switch {
	case err != nil:
		return false
	case e.own == nil:
		return codec.DiffLoosely(restored.state, decoded) == ""
	}
	ownData, ownErr := e.own.Marshal(c.state)
	data, err := e.own.Marshal(decoded)
	// A Codec may write maps in any order.
	return ownErr == nil && err == nil && bytes.Equal(ownData, data) ||
		reflect.DeepEqual(restored.state, decoded)
}
