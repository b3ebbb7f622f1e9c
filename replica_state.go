package raftactor

import (
	"bytes"
	"reflect"

	"example.com/raftactor/internal/codec"
)

// copied returns a copy through the encoding, as a snapshot makes one, so that the two share nothing.
func (c stateCopy[S]) copied(e encoding) (stateCopy[S], error) {
	var data bytes.Buffer
	if err := c.encode(e, &data); err != nil {
		return c, err
	}
	c.state = new(S)
	_, err := e.decodeState(&data, c.state, stored)
	return c, err
}

func (c stateCopy[S]) encode(e encoding, to *bytes.Buffer) error {
	if e.own != nil {
		data, err := e.own.Marshal(c.state)
		to.Write(data)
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

// isSameState reports whether a state has the encoded content of one that was decoded.
func isSameState[S any](e encoding, own, decoded *S) bool {
	if e.own == nil {
		ownSum, ownErr := codec.Hash(own, nil)()
		sum, err := codec.Hash(decoded, nil)()
		return ownErr == nil && err == nil && ownSum == sum
	}
	ownData, ownErr := e.own.Marshal(own)
	data, err := e.own.Marshal(decoded)
	if ownErr != nil || err != nil {
		return false
	}
	restored := new(S) // a Codec may write maps in any order
	return bytes.Equal(ownData, data) ||
		e.own.Unmarshal(ownData, restored) == nil && reflect.DeepEqual(restored, decoded)
}
