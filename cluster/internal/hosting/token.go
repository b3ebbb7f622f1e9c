package hosting

import (
	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/ctxext"
)

// TokenOf returns the token of the activation that ctx belongs to, or zero.
func TokenOf(ctx actor.ExtensionContext) (token uint64) {
	defer func() { _ = recover() }() // Get panics for some extensions that were never set
	extension, _ := ctx.Get(tokenID).(tokenExtension)
	return uint64(extension)
}

type tokenExtension uint64

var tokenID = ctxext.NextContextExtensionID()

// ExtensionID implements [ctxext.ContextExtension].
func (tokenExtension) ExtensionID() ctxext.ContextExtensionID { return tokenID }
