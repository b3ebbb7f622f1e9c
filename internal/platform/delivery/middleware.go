package delivery

import (
	"unsafe"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/private"
)

var middlewareOffset, knowsMiddleware = private.Offset[actor.RootContext, actor.SenderFunc](
	"senderMiddleware")

// HasSenderMiddleware reports whether a root context may have sender middleware.
func HasSenderMiddleware(root *actor.RootContext) bool {
	return !knowsMiddleware ||
		*(*actor.SenderFunc)(unsafe.Add(unsafe.Pointer(root), middlewareOffset)) != nil
}
