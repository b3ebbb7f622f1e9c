package hooks

import (
	"context"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/node"
)

// Applied is a command with its whole result, which is never empty.
type Applied struct {
	Command machine.Command
	Result  []byte
}

// Results are the latest commands of a machine with their results, which the log does not have.
// They are safe for concurrent use.
type Results interface {
	// After returns some of the commands that directly follow an index. The caller must not change
	// them. Commands up to floor may be missing, so there are none for an index below it.
	After(index node.Index) (next []Applied, floor node.Index)
}

type resultKey struct{}

// WithResult returns a context for one loop over Client.Applied. The commands then come from the
// [Results] of the members, and the client sets result before it yields a command.
func WithResult(ctx context.Context, result *[]byte) context.Context {
	return context.WithValue(ctx, resultKey{}, result)
}

// ResultOf returns the result of a context of [WithResult], or nil.
func ResultOf(ctx context.Context) *[]byte {
	result, _ := ctx.Value(resultKey{}).(*[]byte)
	return result
}
