package delivery

import (
	"strings"
	"sync"
	"time"

	"example.com/raftactor/internal/platform/async"
	"github.com/asynkron/protoactor-go/actor"
)

const (
	// touchPauseMin is the time after which an unanswered Touch is repeated. Each further pause is
	// twice as long, so that the repetitions cannot fill the mailbox of a blocked actor.
	touchPauseMin = 5 * time.Second
	// touchRepeatsQuiet is the number of repetitions before a warning. They take about five
	// minutes.
	touchRepeatsQuiet = 6
	// toucherName is a part of the name of each Toucher's process.
	toucherName = "touch"
)

// A Toucher finds out when a subscriber has handled its messages, without the help of its code. It
// sends an [actor.Touch] after them, which Proto.Actor answers for each actor, in any process.
//
// The answer does not identify the subscriber, because the routees of a router answer in their own
// names. Each Toucher is therefore a process, and numbers its questions in the RequestId of its
// PID. Only the first answer to the latest question counts. A Toucher is safe for concurrent use.
type Toucher struct {
	system     *actor.ActorSystem
	subscriber *actor.PID
	self       *actor.PID
	send       func(touch any)
	onAnswer   func()

	mu sync.Mutex
	// Guarded by mu.

	question uint32
	// repeat is the timer of the next repetition. It is nil unless the question lacks its answer.
	repeat *time.Timer
}

// NewToucher registers a Toucher until Close. send must deliver a message after the subscriber's
// earlier messages. onAnswer runs on the goroutine that delivers the answer, possibly just after
// Close. Neither may block.
func NewToucher(
	system *actor.ActorSystem, subscriber *actor.PID, send func(touch any), onAnswer func(),
) *Toucher {
	t := &Toucher{system: system, subscriber: subscriber, send: send, onAnswer: onAnswer}
	t.self, _ = system.ProcessRegistry.Add(t, RandomName(system, toucherName))
	return t
}

// IsToucher reports whether a process name belongs to a [Toucher].
func IsToucher(name string) bool { return strings.HasPrefix(name, "raft-"+toucherName+"$") }

// Ask sends a Touch, and repeats it until it is answered. It does nothing while an earlier call
// waits for its answer.
func (t *Toucher) Ask() {
	t.mu.Lock()
	if t.repeat != nil {
		t.mu.Unlock()
		return
	}
	t.question++
	question := t.question
	t.scheduleRepeat(question, 0)
	t.mu.Unlock()
	t.touch(question)
}

// Close ends the repetitions, and removes the process. t may be nil.
func (t *Toucher) Close() {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.endQuestion()
	t.system.ProcessRegistry.Remove(t.self)
}

// SendUserMessage implements [actor.Process].
func (t *Toucher) SendUserMessage(to *actor.PID, posted any) {
	_, isTouched := actor.UnwrapEnvelopeMessage(posted).(*actor.Touched)
	t.mu.Lock()
	isAnswer := isTouched && t.awaits(to.RequestId)
	if isAnswer {
		t.endQuestion()
	}
	t.mu.Unlock()
	if isAnswer {
		t.onAnswer()
	}
}

// SendSystemMessage implements [actor.Process]. It does nothing.
func (*Toucher) SendSystemMessage(*actor.PID, any) {}

// Stop implements [actor.Process]. It does nothing.
func (*Toucher) Stop(*actor.PID) {}

func (t *Toucher) touch(question uint32) {
	sender := &actor.PID{Address: t.system.Address(), Id: t.self.Id, RequestId: question}
	t.send(&actor.MessageEnvelope{Message: &actor.Touch{}, Sender: sender})
}

// touchAgain sends the repetition with the given number, unless the question has ended.
func (t *Toucher) touchAgain(question uint32, repeats int) {
	t.mu.Lock()
	isAwaited := t.awaits(question)
	if isAwaited {
		t.scheduleRepeat(question, repeats)
	}
	t.mu.Unlock()
	if !isAwaited {
		return
	}
	t.touch(question)
	if repeats == touchRepeatsQuiet {
		async.NewLogger(t.system.Logger().Handler(), t.system, nil, nil).Warn(
			"raft: a subscription is paused: its subscriber neither answers actor.Touch nor sends "+
				"GrantCredit", "actor", t.subscriber.Id, "address", t.subscriber.Address)
	}
}

// The callers of the remaining methods hold mu.

func (t *Toucher) awaits(question uint32) bool { return t.repeat != nil && t.question == question }

func (t *Toucher) scheduleRepeat(question uint32, repeats int) {
	t.repeat = time.AfterFunc(touchPauseMin<<repeats, func() { t.touchAgain(question, repeats+1) })
}

func (t *Toucher) endQuestion() {
	if t.repeat != nil {
		t.repeat.Stop()
		t.repeat = nil
	}
}
