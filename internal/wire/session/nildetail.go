package session

import (
	"encoding/binary"

	"example.com/raftactor/internal/contract/hooks"
)

// If a command's result was a nil message, a retry that is answered from a restored snapshot must
// still get nil, and not an empty message. But earlier releases reject a table with any additional
// field. So the varint with the length of such a result is padded with a redundant last byte, 0x81
// 0x00 instead of 0x01, which earlier releases read as the same number.

// appendLength appends the length of a result's Data, with padding if the result is a nil message.
func appendLength(b []byte, r *Result) []byte {
	b = binary.AppendUvarint(b, uint64(len(r.Data)))
	if string(r.Detail) == hooks.NilDetail {
		b[len(b)-1] |= 0x80
		b = append(b, 0)
	}
	return b
}

// detailOf returns hooks.NilDetail if the varint of a result's length was padded, and nil
// otherwise.
func detailOf(padding int) []byte {
	if padding > 0 {
		return []byte(hooks.NilDetail)
	}
	return nil
}
