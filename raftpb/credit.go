package raftpb

// creditBytesEach is the fixed overhead with which each message counts in a subscription's flow
// control, in addition to the size of its command and result.
const creditBytesEach = 64

// CreditBytes returns the size with which the message counts towards a subscription's flow control:
// see Subscribe.CreditBytes.
func (x *Applied) CreditBytes() uint64 {
	return creditBytesEach + uint64(len(x.GetCommand())+len(x.GetResult()))
}
