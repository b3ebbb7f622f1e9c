package topic

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor"
	raftcluster "example.com/raftactor/cluster"
	"example.com/raftactor/cluster/raftclustertest"
	"example.com/raftactor/raftactortest"
)

// A reader subscribes to the topic that a call names. The reader "broken" fails at every event, and
// the reader "flaky" fails twice at the third.
type reader struct {
	Inbox Inbox
	// Handled counts the events, and Disordered those that did not follow their predecessor.
	Handled, Disordered, Last uint64
	Ended                     string
}

func (r *reader) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		raftcluster.Keep(ctx, r)
	case *wrapperspb.StringValue:
		if err := Subscribe(ctx, m.Value); err != nil {
			panic(err)
		}
		ctx.Respond(&Receipt{})
	case *Event:
		r.Inbox.Receive(ctx, m, func(e *Event) { r.handle(ctx, e) })
	case *Ended:
		r.Ended = m.Reason
	}
}

func (r *reader) handle(ctx actor.Context, e *Event) {
	self := cluster.GetClusterIdentity(ctx).Identity
	isFlaky := self == "flaky" && e.Number == 3 && raftcluster.DeliveryOf(ctx).Attempt < 3
	if isFlaky || strings.HasPrefix(self, "broken") {
		panic("the reader fails")
	}
	if e.Number != r.Last+1 {
		r.Disordered++
	}
	r.Handled, r.Last = r.Handled+1, e.Number
}

var member = raftclustertest.Durable(append(Kinds(),
	cluster.NewKind("Reader", actor.PropsFromProducer(func() actor.Actor { return &reader{} })))...)

func client(
	_ context.Context, s *actor.ActorSystem, o raftactor.Options,
) (*cluster.Cluster, error) {
	provider, err := raftcluster.New(raftcluster.Options{Raft: o})
	if err != nil {
		return nil, err
	}
	c := cluster.New(s,
		cluster.Configure("cluster", nil, nil, remote.Configure("", 0), provider.Configure))
	return c, raftclustertest.StartClient(c)
}

type fleet = raftactortest.Fleet[*cluster.Cluster]

// A user calls the grains of one topic from a client.
type user struct {
	*testing.T
	client *cluster.Cluster
	topic  string
}

func (u user) subscribe(readers ...string) {
	for _, identity := range readers {
		if _, err := u.client.Request(identity, "Reader", wrapperspb.String(u.topic)); err != nil {
			u.Fatal(err)
		}
	}
	time.Sleep(time.Second) // the subscriptions reach the topic
}

// publish publishes an event whose body has a size.
func (u user) publish(bytes int) error {
	body := &anypb.Any{Value: make([]byte, bytes)}
	for proto.Size(body) > bytes {
		body.Value = body.Value[1:]
	}
	_, err := u.client.Request(u.topic, "Topic", &Event{Body: body},
		cluster.WithTimeout(time.Minute))
	return err
}

func (u user) readers() map[string]*reader {
	all, provider := map[string]*reader{}, raftclustertest.ProviderOf(u.client)
	for g, err := range raftcluster.Grains[reader](u.Context(), provider, "Reader") {
		if err != nil {
			u.Fatal(err)
		}
		all[g.Identity] = g.State
	}
	return all
}

func TestEachEventIsHandledOnceAndInOrderUnderKills(t *testing.T) {
	raftactortest.Run(t, 3, member, func(t *testing.T, f *fleet) {
		members := f.Processes()
		u, names := user{t, f.Add(client).App(), "news"}, []string{"flaky"}
		for k := range 20 {
			names = append(names, fmt.Sprint("reader-", k))
		}
		u.subscribe(names...)
		const events = 60
		var publisher sync.WaitGroup
		publisher.Go(func() {
			for range events {
				if err := u.publish(100); err != nil {
					t.Error(err)
				}
				time.Sleep(400 * time.Millisecond)
			}
		})
		for _, p := range members {
			time.Sleep(2 * time.Second)
			p.Kill()
			time.Sleep(2 * time.Second)
			p.Start()
			f.AwaitReady()
		}
		f.Upgrade(member)
		publisher.Wait()
		f.Advance(2 * time.Minute)
		readers := u.readers()
		for _, name := range names {
			if r := readers[name]; r == nil || r.Handled != events || r.Disordered > 0 {
				t.Errorf("%s has %+v, want %d events in order", name, r, events)
			}
		}
	})
}

// The events and the names have their largest sizes, so the inbox reaches its largest state.
func TestASubscriberThatKeepsFailingIsDroppedAndTold(t *testing.T) {
	raftactortest.Run(t, 1, member, func(t *testing.T, f *fleet) {
		u := user{t, f.Process(1).App(), strings.Repeat("t", NameBytesMax)}
		u.subscribe("broken", "sound")
		const events = earlyMax + 5
		for range events {
			if err := u.publish(BodyBytesMax); err != nil {
				t.Fatal(err)
			}
		}
		f.Advance(2 * time.Minute)
		readers := u.readers()
		if got := readers["broken"].Ended; got != "event 1 has kept failing" {
			t.Errorf("the broken reader was told %q", got)
		}
		if got := readers["sound"].Handled; got != events {
			t.Errorf("the sound reader has %d events, want %d", got, events)
		}
		if got := raftclustertest.ProviderOf(u.client).Status(t.Context()).Problems; len(got) > 0 {
			t.Errorf("got the problems %q", got)
		}
	})
}

func TestAFullRelayDeliversTheLargestEventAndRefusesASubscriber(t *testing.T) {
	var names []string // all for one relay
	for k := 0; len(names) <= relaySubscribersMax; k++ {
		name := fmt.Sprintf("%0*d", NameBytesMax-len("Reader"), k)
		if crc32.ChecksumIEEE([]byte(name))%relayCount == 0 {
			names = append(names, name)
		}
	}
	raftactortest.Run(t, 1, member, func(t *testing.T, f *fleet) {
		u := user{t, f.Process(1).App(), strings.Repeat("t", NameBytesMax)}
		u.subscribe(names[1:]...)
		u.subscribe(names[0])
		if err := u.publish(BodyBytesMax); err != nil {
			t.Fatal(err)
		}
		time.Sleep(5 * time.Second)
		readers := u.readers()
		if got := readers[names[0]].Ended; !strings.Contains(got, "too many subscribers") {
			t.Errorf("the last subscriber was told %q", got)
		}
		for _, name := range names[1:] {
			if r := readers[name]; r == nil || r.Handled != 1 {
				t.Fatalf("a subscriber has %+v, want one event", r)
			}
		}
	})
}

func TestALargeEventAndALongNameAreRefused(t *testing.T) {
	raftactortest.Run(t, 1, member, func(t *testing.T, f *fleet) {
		u := user{t, f.Process(1).App(), "news"}
		longName := wrapperspb.String(strings.Repeat("t", NameBytesMax+1))
		_, nameErr := u.client.Request("ann", "Reader", longName)
		for _, err := range []error{u.publish(BodyBytesMax + 1), nameErr} {
			if !errors.Is(err, raftcluster.ErrDiscarded) ||
				!strings.Contains(err.Error(), "limit") {
				t.Errorf("got %v, want a refusal that names the limit", err)
			}
		}
	})
}
