package producttest

import (
	"context"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/harness/simtest"
)

type jobMessage = wrapperspb.Int64Value

// jobOrNil returns nil for a negative number. The message for 0 has no bytes, either.
func jobOrNil(_ *int, n int64) (*jobMessage, error) {
	if n < 0 {
		return nil, nil
	}
	return wrapperspb.Int64(n), nil
}

var jobOrNilQuery = raftactor.NewQuery("job or nil", jobOrNil)

func expectJob(t *testing.T, way string, n int64, got *jobMessage, err error) {
	t.Helper()
	if err != nil || (got == nil) != (n < 0) || got.GetValue() != max(n, 0) {
		t.Errorf("%s of %d: got {%v}, nil: %v, %v", way, n, got, got == nil, err)
	}
}

func TestANilMessageDiffersFromAnEmptyOneOnEachPathOfAResult(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		var all []*raftactor.Value[int, int64, *jobMessage]
		for _, process := range p {
			v, err := raftactor.Open(process.System, "value", process.Options, jobOrNil)
			must(t, err)
			defer v.Close(context.Background())
			all = append(all, v)
		}
		for _, v := range append(all, connectValue(t, p[0].Address, 0, jobOrNil)) {
			ctx, system := patient(t), w.System()
			asker, subscriber := newProbe(system), newProbe(system)
			must(t, v.Read(ctx, func(*int) {}))
			subscriber.do(func(ctx actor.Context) { v.Subscribe(ctx) })
			for _, n := range []int64{-1, 0, 7, -1} {
				got, err := v.Propose(ctx, n)
				expectJob(t, "Propose", n, got, err)
				got, err = v.Submit(ctx, n).Result()
				expectJob(t, "Submit", n, got, err)
				asker.do(func(ctx actor.Context) {
					v.Ask(ctx, n, func(got *jobMessage, _ error) { asker.got <- got })
				})
				expectJob(t, "Ask", n, nextOf[*jobMessage](t, asker.got), nil)
				for range 3 {
					applied := nextOf[*raftactor.Applied[int64, *jobMessage]](t, subscriber.got)
					expectJob(t, "Applied", n, applied.Result, applied.Err)
				}
				got, err = jobOrNilQuery.Get(ctx, v, n)
				expectJob(t, "Get", n, got, err)
				got, _, err = jobOrNilQuery.GetLocal(ctx, v, n, 0)
				expectJob(t, "GetLocal", n, got, err)
				for got, err := range jobOrNilQuery.Watch(ctx, v, n) {
					expectJob(t, "Watch", n, got, err)
					break
				}
			}
		}
	})
}

// A retry is answered from the session, which a restarted member has from its snapshot.
func TestARetryGetsItsNilResultAfterARestore(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Founder()
		v, err := raftactor.Open(p.System, "jobs", p.Options, jobOrNil)
		must(t, err)
		defer func() { v.Close(context.Background()) }()
		request := func(message any) any {
			reply, err := p.System.Root.RequestFuture(v.PID(), message, hangTimeout).Result()
			must(t, err)
			return reply
		}
		session := request(&raft.OpenSession{}).(*raft.SessionOpened).Session
		proposeAll := func(way string) {
			for k, n := range []int64{-1, 0, 7} {
				messages := raftactor.Messages[int64, *jobMessage]{}
				propose, err := messages.Propose(n)
				must(t, err)
				propose.Session, propose.Sequence, propose.LowestUnanswered = session, uint64(k+1), 1
				reply := request(propose).(*raft.Proposed)
				got, err := messages.Result(reply)
				expectJob(t, way, n, got, err)
				if n <= 0 && string(reply.Result) != "\x00" { // members of all releases compare it
					t.Errorf("%s of %d: the result is %q, want only its kind", way, n, reply.Result)
				}
			}
		}
		proposeAll("the first attempt")
		proposeAll("a retry")
		request(&raft.TakeSnapshot{})
		must(t, v.Close(patient(t)))
		p.Restart()
		v, err = raftactor.Open(p.System, "jobs", p.Options, jobOrNil)
		must(t, err)
		proposeAll("a retry after a restore")
	})
}

// A client of an earlier release decodes all bytes of an answer, and skips unknown fields.
func TestAnEarlierClientReadsANilAnswerAsAnEmptyMessage(t *testing.T) {
	got := new(jobMessage)
	err := proto.UnmarshalOptions{DiscardUnknown: true}.Unmarshal([]byte(hooks.NilDetail), got)
	if err != nil || !proto.Equal(got, new(jobMessage)) {
		t.Errorf("got %v, %v, want an empty message", got, err)
	}
}

func expectZeroResult[R comparable](t *testing.T) {
	t.Helper()
	var zero R
	v := openValue(t, raftactor.Options{}, func(*int, int) (R, error) { return zero, nil })
	if got, err := v.Propose(patient(t), 1); got != zero || err != nil {
		t.Errorf("got %#v, %v, want the zero %T", got, err, zero)
	}
}

func TestEachFormOfANilMessageStaysNil(t *testing.T) {
	simulate(t, func(t *testing.T) {
		type Embedding struct{ *wrapperspb.Int64Value }
		expectZeroResult[*structpb.Value](t) // a recursive message
		expectZeroResult[Embedding](t)
		expectZeroResult[*Embedding](t)
		expectZeroResult[struct{ Job *jobMessage }](t)
	})
}
