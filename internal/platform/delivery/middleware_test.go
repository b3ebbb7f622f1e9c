package delivery

import (
	"testing"

	"github.com/asynkron/protoactor-go/actor"
)

func TestTheSenderMiddlewareOfARootIsFound(t *testing.T) {
	root := new(actor.RootContext)
	if HasSenderMiddleware(root) {
		t.Error("got middleware in a new root context")
	}
	root.WithSenderMiddleware(func(next actor.SenderFunc) actor.SenderFunc { return next })
	if !HasSenderMiddleware(root) {
		t.Error("got no middleware after WithSenderMiddleware")
	}
}
