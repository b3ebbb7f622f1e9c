package transfer

import (
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/node"
)

// A countingProcess stands for an actor that hangs in its storage.
type countingProcess struct{ messages int }

func (p *countingProcess) SendUserMessage(*actor.PID, any) { p.messages++ }
func (*countingProcess) SendSystemMessage(*actor.PID, any) {}
func (*countingProcess) Stop(*actor.PID)                   {}

// A messageContext has only a message.
type messageContext struct {
	actor.Context
	message any
}

func (c messageContext) Message() any { return c.message }

// TestFewMessagesWaitForATransferThatHangs, although the other member repeats them.
func TestFewMessagesWaitForATransferThatHangs(t *testing.T) {
	chunk := &node.SnapshotChunk{Size: 10}
	for name, c := range map[string]struct {
		message any
		child   func(*Transfer) actor.Actor
	}{
		"acknowledgements": {&node.SnapshotAck{}, func(t *Transfer) actor.Actor {
			return &Sender{Transfer: t, isComplete: true}
		}},
		"ticks": {Tick{}, func(t *Transfer) actor.Actor {
			return &Sender{Transfer: t, offerAt: offerTicks}
		}},
		"chunks": {chunk, func(t *Transfer) actor.Actor {
			return &Receiver{Transfer: t, received: 1, Send: func(*node.PeerEnvelope) {}}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			system, process := actor.NewActorSystem(), &countingProcess{}
			transfer := &Transfer{}
			transfer.PID, _ = system.ProcessRegistry.Add(process, "transfer")
			for range 1000 {
				transfer.Deliver(system, c.message)
			}
			if process.messages != WaitingMax {
				t.Errorf("%d messages wait, want %d", process.messages, WaitingMax)
			}
			c.child(transfer).Receive(messageContext{message: c.message})
			for range 10 {
				transfer.Deliver(system, c.message)
			}
			if process.messages != WaitingMax+1 {
				t.Errorf("%d messages were delivered after one was handled, want %d", process.messages, WaitingMax+1)
			}
		})
	}
}
