package raftpb

// creditBytesEach is the fixed overhead that each message adds to the size of its command and
// result.
const creditBytesEach = 64

// CreditBytes returns the number of bytes that the message takes from a subscription's credit.
func (x *Applied) CreditBytes() uint64 {
	return creditBytesEach + uint64(len(x.GetCommand())+len(x.GetResult()))
}
