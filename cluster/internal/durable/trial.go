package durable

import (
	"fmt"
	"runtime"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/ctxext"
)

// The type of a kind's state is known only when a grain calls Keep. A type that cannot be saved
// should not wait for the first call to show. So a process starts one actor of each kind on trial,
// and ends its goroutine in Keep: the code after Keep does not run, and nothing is stored.

// trialIdentity is the identity of an actor on trial.
const trialIdentity = "raftcluster-trial"

// A trial is the mailbox of an actor that gets only its start, and the extension of its context.
type trial struct {
	kind    *kind
	invoker actor.MessageInvoker
}

// ExtensionID implements [ctxext.ContextExtension].
func (*trial) ExtensionID() ctxext.ContextExtensionID { return activationID }

func (t *trial) RegisterHandlers(invoker actor.MessageInvoker, _ actor.Dispatcher) {
	t.invoker = invoker
}

func (*trial) PostUserMessage(any)   {}
func (*trial) PostSystemMessage(any) {}
func (*trial) Start()                {}
func (*trial) UserMessageCount() int { return 0 }

// CheckKinds begins the trial of each kind. It does not wait, because a producer may take any time.
func (s *Service) CheckKinds() {
	for _, name := range s.Kinds {
		go s.try(name)
	}
}

func (s *Service) try(kindName string) {
	t := &trial{kind: s.kinds[kindName]}
	defer func() {
		_ = recover() // the program need not know this identity
		if err := t.kind.unfitState.Load(); err != nil {
			s.Logger.Error("a durable kind cannot keep its state", "kind", kindName, "error", *err)
		}
		if ctx, isSpawned := t.invoker.(actor.Context); isSpawned {
			for _, child := range ctx.Children() {
				ctx.Stop(child)
			}
			s.system.ProcessRegistry.Remove(ctx.Self())
		}
	}()
	s.spawn(s.cluster.GetClusterKind(kindName), name{kindName, trialIdentity}, t, t)
	t.invoker.InvokeSystemMessage(&actor.Started{})
	t.invoker.InvokeSystemMessage(&actor.Stop{})
}

// endTrial ends the goroutine of an actor on trial, after a check of its state, which may be nil.
// Unlike a panic, the program cannot take that for a failure.
func endTrial(ctx actor.Context, state State) {
	t, isOnTrial := ctx.Get(activationID).(*trial)
	if !isOnTrial {
		return
	}
	if state != nil {
		if err := state.Check(); err != nil {
			t.kind.unfitState.Store(&err)
		}
	}
	runtime.Goexit()
}

// Problems returns the kinds of this process whose states cannot be saved.
func (s *Service) Problems() (problems []string) {
	for _, name := range s.Kinds {
		if err := s.kinds[name].unfitState.Load(); err != nil {
			problems = append(problems,
				fmt.Sprintf("the grains of the durable kind %q cannot start: %v", name, *err))
		}
	}
	return problems
}
