package envelope

import (
	"fmt"
	"slices"

	"example.com/raftactor/node"
	"example.com/raftactor/remote/internal/link"
)

// A Request is a [node.ForwardedRequest] between two processes.
type Request struct {
	// Number lets the sending transport match a reply with its request. The transport chooses it.
	Number uint64
	// Data is the result of AppendRequest, and the argument of [node.Receiver.NewForward].
	Data []byte
}

// Append appends the encoding of an envelope to b, and returns the extended buffer. It only reads
// the envelope.
//
// The requests are encoded instead of e.Forwards, because only the transport can route their
// replies. The encoding also omits FromAddress and FromSystem, which the receiving transport sets.
// [Decode] accepts up to 65,000 messages and requests in one envelope.
func Append(b []byte, e *node.PeerEnvelope, requests ...Request) []byte {
	b = slices.Grow(b, usualBytes(e, requests))
	return link.AppendEnvelope(b, e, len(requests), func(k int) (uint64, []byte) {
		return requests[k].Number, requests[k].Data
	})
}

// usualBytes returns a size that the encoding of an envelope rarely exceeds. A buffer that grew
// with each entry would copy the entries several times.
func usualBytes(e *node.PeerEnvelope, requests []Request) int {
	const envelopeBytes, partBytes, entryBytes = 32, 96, 8 // without their data
	bytes := envelopeBytes + len(e.Group) + partBytes*max(1, len(e.Messages)+len(requests))
	for _, m := range e.Messages {
		if m, ok := m.(*node.AppendEntries); ok {
			for k := range m.Entries {
				bytes += entryBytes + len(m.Entries[k].Data)
			}
		}
	}
	for _, r := range requests {
		bytes += len(r.Data)
	}
	return bytes
}

// Decode decodes one result of [Append]. It returns an error for malformed data, and needs memory
// only in proportion to the size of the data. The envelope owns its memory, but the Data of each
// request aliases data.
func Decode(data []byte) (*node.PeerEnvelope, []Request, error) {
	var requests []Request
	e := link.DecodeEnvelope(data, func(number uint64, data []byte) {
		requests = append(requests, Request{number, data})
	})
	if e == nil {
		return nil, nil, fmt.Errorf("envelope: decoding %d bytes: malformed data, want exactly "+
			"one result of Append", len(data))
	}
	return e, requests, nil
}
