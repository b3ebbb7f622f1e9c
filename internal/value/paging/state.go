package paging

import "example.com/raftactor/node"

// RequestState is the query for the whole state of a value. The answer is a [StateHeader], followed
// by the encoded state.
const RequestState = Tag + "s"

// A StateHeader precedes an encoded state, which includes all commands up to Index. If the member
// has sent an older, cached state, Pending is the index of the last command that it has applied.
// Otherwise Pending is zero.
type StateHeader struct{ Index, Pending node.Index }
