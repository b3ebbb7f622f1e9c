package raftpb

// creditBytesEach is the size of a command in addition to its data.
const creditBytesEach = 64

// CreditBytes returns the size of the command for a credit in bytes.
func (x *Applied) CreditBytes() uint64 {
	return creditBytesEach + uint64(len(x.GetCommand())+len(x.GetResult()))
}
