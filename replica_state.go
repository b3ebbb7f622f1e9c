package raftactor

import (
	"bytes"
	"reflect"

	"example.com/raftactor/internal/codec"
)

// copyState copies a state through its encoding, as a snapshot does, so that the two share nothing.
func copyState[S any](e encoding, to, from *S) error {
	if e.own != nil {
		data, err := e.own.Marshal(from)
		if err != nil {
			return err
		}
		return e.own.Unmarshal(data, to)
	}
	captured, err := codec.Capture(from, nil)
	if err != nil {
		return err
	}
	defer captured.Release()
	var data bytes.Buffer
	if _, err := captured.WriteTo(&data); err != nil {
		return err
	}
	return e.decodeState(&data, to, stored)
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
