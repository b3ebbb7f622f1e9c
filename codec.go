package raftactor

// A Codec encodes states, commands and results. It is deterministic: equal values have equal
// encodings on all members. v is always a pointer.
//
// Package encoding/gob is not deterministic: it numbers its types anew in each process, and writes
// maps in a random order. Members that use it keep serving, but report the problem DIVERGED. To
// have members compare their states, set Options.DeterministicCodec.
type Codec interface {
	Marshal(v any) ([]byte, error)
	Unmarshal(data []byte, v any) error
}
