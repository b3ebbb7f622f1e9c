package raftactor

import (
	"example.com/raftactor/internal/codec"
)

// A Codec encodes states, commands and results. It is deterministic: equal values have equal
// encodings on all members. v is always a pointer.
type Codec interface {
	Marshal(v any) ([]byte, error)
	Unmarshal(data []byte, v any) error
}

// orDefault returns a codec, or the default one for nil.
func orDefault(own Codec) Codec {
	if own == nil {
		return codec.Default{}
	}
	return own
}
