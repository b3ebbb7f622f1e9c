package load

import (
	"context"
	"errors"
)

// A Target takes the requests of a load.
type Target interface {
	// Propose returns when the command is committed and applied on this
	// replica, which leads. An error says that it may not have been. It may
	// be called by many goroutines at once. The command belongs to the caller
	// again when Propose returns, unless it returned an error.
	Propose(ctx context.Context, command []byte) error
	// Read is a linearizable read of the tally on this replica, which leads;
	// ErrNoReads if the library has none that can be compared.
	Read(ctx context.Context) error
}

// ErrNoReads is the error of Read if a library has no reads that can be compared.
var ErrNoReads = errors.New("no linearizable reads that can be compared")
