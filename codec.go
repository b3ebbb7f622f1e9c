package raftactor

// A Codec encodes states, commands and results. It is deterministic: equal values have equal
// encodings on all members. v is always a pointer.
type Codec interface {
	Marshal(v any) ([]byte, error)
	Unmarshal(data []byte, v any) error
}
