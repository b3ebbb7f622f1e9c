package protoremote

import (
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/grpc"
)

// Remoting puts up to 1,000 waiting messages into one frame, whatever their size. A frame above the
// receiver's limit is lost, together with the connection. A large batch therefore travels in parts.
// After a failed send, remoting's writer stops and does not repeat the batch, so the parts that
// have left arrive only once.

// partBytesMax limits the messages of a frame, with their headers. It is far below gRPC's default
// limit of 4 MiB, which leaves room for their PIDs. A larger message travels alone.
const partBytesMax = 1 << 20

// isTooLarge reports whether a batch, which may be nil, needs several frames.
func isTooLarge(batch *remote.MessageBatch) bool {
	return countFitting(batch.GetEnvelopes()) < len(batch.GetEnvelopes())
}

// countFitting returns how many of the first messages fit into one frame. That is at least one, if
// there is any.
func countFitting(envelopes []*remote.MessageEnvelope) int {
	bytes := 0
	for k, e := range envelopes {
		bytes += len(e.MessageData)
		for key, value := range e.MessageHeader.GetHeaderData() {
			bytes += len(key) + len(value)
		}
		if bytes > partBytesMax && k > 0 {
			return k
		}
	}
	return len(envelopes)
}

// sendInParts sends the messages of a batch in their order. It changes the envelopes.
func sendInParts(stream grpc.ClientStream, batch *remote.MessageBatch) error {
	for rest := batch.Envelopes; len(rest) > 0; {
		part := &remote.MessageBatch{Envelopes: rest[:countFitting(rest)]}
		rest = rest[len(part.Envelopes):]
		types, targets, senders := map[int32]int32{}, map[int32]int32{}, map[int32]int32{}
		for _, e := range part.Envelopes {
			e.TypeId = carry(e.TypeId, batch.TypeNames, &part.TypeNames, types)
			e.Target = carry(e.Target, batch.Targets, &part.Targets, targets)
			if e.Sender > 0 { // senders count from one
				e.Sender = carry(e.Sender-1, batch.Senders, &part.Senders, senders) + 1
			}
		}
		err := stream.SendMsg(&remote.RemoteMessage{
			MessageType: &remote.RemoteMessage_MessageBatch{MessageBatch: part},
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// carry appends an element of a batch's list to the list of a part, unless it is there, and returns
// its index in the part. carried maps the batch's indices to the part's.
func carry[T any](index int32, from []T, to *[]T, carried map[int32]int32) int32 {
	if _, ok := carried[index]; !ok {
		carried[index], *to = int32(len(*to)), append(*to, from[index])
	}
	return carried[index]
}
