package codec

import (
	"encoding/base64"
	"errors"
	"slices"

	"example.com/raftactor/internal/value/codec/internal/literal"
	"example.com/raftactor/internal/value/codec/internal/quick"
	"example.com/raftactor/internal/value/codec/internal/syntax"
)

// ErrTooLarge reports that the encoding of a command would exceed its limit.
var ErrTooLarge = errors.New("the encoding is too large")

// MarshalCommandWithin is MarshalCommand, but gives up with [ErrTooLarge] as soon as the encoding
// would exceed bytesMax. JSON can take six times the size of a string, and a growing buffer several
// times that again. The limit only bounds this cost: the returned encoding may still be somewhat
// larger.
func (s Settings) MarshalCommandWithin(v any, bytesMax int) ([]byte, error) {
	s.limit = sizeLimit(max(bytesMax, quick.BytesLimit))
	return s.MarshalCommand(v)
}

// A sizeLimit is the size beyond which an encoder gives up.
type sizeLimit int

const noLimit sizeLimit = 0

func (l sizeLimit) check(bytes int) error {
	if l != noLimit && bytes > int(l) {
		return ErrTooLarge
	}
	return nil
}

// measures reports whether a text of this size is long enough that its encoded size should be
// checked before it is written.
func (l sizeLimit) measures(bytes int) bool { return l != noLimit && bytes > syntax.ChunkBytes }

func (l sizeLimit) appendString(b []byte, s string) ([]byte, error) {
	if l.measures(len(s)) {
		bytes := literal.StringBytes(s)
		if err := l.check(len(b) + bytes); err != nil {
			return b, err
		}
		b = slices.Grow(b, bytes)
	}
	return literal.AppendString(b, s), nil
}

func (l sizeLimit) appendBytes(b, data []byte) ([]byte, error) {
	if err := l.check(len(b) + base64.StdEncoding.EncodedLen(len(data))); err != nil {
		return b, err
	}
	return literal.AppendBytes(b, data), nil
}
