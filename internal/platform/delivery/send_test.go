package delivery

import (
	"testing"

	"github.com/asynkron/protoactor-go/actor"
)

// TestMessagesToABlockedReceiverKeepTheirOrder, also while it blocks.
func TestMessagesToABlockedReceiverKeepTheirOrder(t *testing.T) {
	system := actor.NewActorSystem()
	Start(system)
	arrived, unblock := make(chan int, 2000), make(chan bool)
	slow, _ := system.ProcessRegistry.Add(funcProcess(func(message any) {
		if message == 0 {
			<-unblock
		}
		arrived <- message.(int)
	}), "slow")
	other := make(chan int, 1)
	quick, _ := system.ProcessRegistry.Add(funcProcess(func(message any) { other <- message.(int) }), "quick")
	for i := range 10 {
		Send(system, slow, i)
	}
	Send(system, quick, 1)
	<-other // slow blocks one goroutine only
	for i := range 1000 {
		Send(system, slow, 10+i)
	}
	close(unblock)
	for i := range 1000 {
		if got := <-arrived; got != i {
			t.Fatalf("message %d arrived as number %d", got, i)
		}
	}
	Send(system, quick, 2)
	if got := <-other; got != 2 {
		t.Errorf("got %d, want 2", got)
	}
}

// A funcProcess handles messages on the sender's goroutine.
type funcProcess func(message any)

func (f funcProcess) SendUserMessage(_ *actor.PID, message any) {
	f(actor.UnwrapEnvelopeMessage(message))
}
func (funcProcess) SendSystemMessage(*actor.PID, any) {}
func (funcProcess) Stop(*actor.PID)                   {}

// TestAnActorThatReplacesABlockedOneGetsItsReplies: Proto.Actor never takes a message from the mailbox of an
// actor that has panicked and was stopped, so it blocks its senders for good.
func TestAnActorThatReplacesABlockedOneGetsItsReplies(t *testing.T) {
	system := actor.NewActorSystem()
	Start(system)
	forever := make(chan bool)
	defer close(forever)
	actorWith := func(post func(any)) *actor.ActorProcess {
		return actor.NewActorProcess(postFunc(post))
	}
	entered := make(chan bool, 1)
	pid, _ := system.ProcessRegistry.Add(actorWith(func(any) { entered <- true; <-forever }), "worker")
	Send(system, pid, 1)
	<-entered
	other := make(chan bool, 1)
	quick, _ := system.ProcessRegistry.Add(funcProcess(func(any) { other <- true }), "quick")
	Send(system, quick, 1)
	<-other // the first worker blocks one goroutine only
	system.ProcessRegistry.Remove(pid)
	replies := make(chan any, 1)
	pid, _ = system.ProcessRegistry.Add(actorWith(func(m any) { replies <- m }), "worker")
	Send(system, actor.NewPID(pid.Address, pid.Id), 2)
	if got := actor.UnwrapEnvelopeMessage(<-replies); got != 2 {
		t.Errorf("got %v, want 2", got)
	}
}

// A postFunc is a mailbox that runs a function for each message, on the sender's goroutine.
type postFunc func(message any)

func (f postFunc) PostUserMessage(message any)                           { f(message) }
func (postFunc) PostSystemMessage(any)                                   {}
func (postFunc) RegisterHandlers(actor.MessageInvoker, actor.Dispatcher) {}
func (postFunc) Start()                                                  {}
func (postFunc) UserMessageCount() int                                   { return 0 }
