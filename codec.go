package raftactor

// A Codec encodes states, commands and results. The argument v is always a pointer. A codec must be
// deterministic: equal values must have equal bytes on all members.
//
// Do not use encoding/gob. It numbers its types differently in each process, and writes maps in a
// random order. Members that use it keep serving, but report the problem DIVERGED.
//
// With a Codec, members compare their states only if you set Options.DeterministicCodec. The whole
// state is encoded at once, and the codec must call MarshalJSON and UnmarshalJSON of each [Map]. A
// member checks only that each snapshot decodes, and that no Map has lost entries.
type Codec interface {
	Marshal(v any) ([]byte, error)
	Unmarshal(data []byte, v any) error
}
