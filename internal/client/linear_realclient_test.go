package client

import (
	"context"
	"errors"
	"strings"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/mailbox"
	"example.com/raftactor/raftpb"
)

// A realClient has its operations done by a [Client], and gives up now and then, as its users do.
type realClient struct {
	*user
	client *Client
	// cancels give up the operations that are under way.
	cancels map[*operation]context.CancelFunc
}

func newRealClient(u *user) *realClient {
	c := &realClient{user: u, cancels: map[*operation]context.CancelFunc{}}
	c.connect()
	return c
}

// connect makes a new Client. It knows one member only where none leaves for ever.
func (c *realClient) connect() {
	var members []*actor.PID
	for _, id := range c.ids {
		members = append(members, actortest.Copied(c.PIDs[id]))
	}
	if k := c.Rng.IntN(2 * len(members)); c.weather.change == 0 && k < len(members) {
		members = members[k : k+1]
	}
	system := c.System
	if c.Remoting != nil && c.id%2 == 0 && !c.sessionless {
		// without a session it may wait for a minute
		system = c.abroad
		c.counts["Clients in another system"]++
	}
	c.client = newClient(system, Config{
		Members: members, NoSession: c.sessionless, InFlightMax: actortest.Pick(c.Rng, 1, 2, 8),
		Timer: c.Clock, Scheduler: c.Scheduler, Seed: c.Rng.Uint64(),
	})
	c.counts["Clients made"]++
}

func (c *realClient) step() {
	for _, o := range c.open {
		if o.fate == open && c.Chance(c.weather.abandon/4) {
			c.counts["operations of Clients canceled"]++
			c.cancels[o]()
		}
	}
	if c.Chance(c.weather.abandon / 8) {
		c.counts["Clients closed"]++
		c.client.Close()
		c.connect()
	}
	for range c.weather.burst {
		if o := c.next(); o != nil {
			c.begin(o)
		}
	}
}

func (c *realClient) begin(o *operation) {
	ctx, cancel := context.WithCancel(context.Background())
	c.cancels[o] = cancel
	ends := 0
	done := func(r machine.Result, err error) {
		if ends++; ends > 1 {
			c.find("replies", "an operation of a Client ends twice: %v", o)
		}
		c.note("client %d, operation %d: %v, %v", c.id, o.number, r, err)
		c.ended(o, r, err)
	}
	var err error
	if o.verb == get {
		read := newRequest(&c.client.queries, request.Query,
			Call{Context: ctx, Data: []byte(o.key), Done: done})
		read.first.AllowStale = c.hooks.consistency == raftpb.Consistency_LOCAL
		err = c.client.start(read)
	} else {
		err = c.client.TryProposeAsync(ctx, o.encode(), done)
	}
	if err != nil {
		done(machine.Result{}, err)
	}
}

// ended learns what has become of an operation. It may be called within a turn.
func (c *realClient) ended(o *operation, r machine.Result, err error) {
	c.cancels[o]()
	delete(c.cancels, o)
	isUnknown, gaveUp := errors.Is(err, raftpb.ErrUnknown), errors.Is(err, context.Canceled) ||
		errors.Is(err, ErrClosed)
	switch {
	case isUnknown && !gaveUp && c.hooks.insist:
		c.begin(o)
	case err == nil:
		c.counts["operations of Clients answered"]++
		c.answer(o, string(r.Data), r.Index, r.Term)
	case isUnknown == errors.Is(err, raftpb.ErrNotApplied) || isUnknown && o.verb == get:
		c.find("outcomes", "an operation of a Client, %v, ends with %v", o, err)
	case isUnknown:
		c.counts["operations of Clients of unknown outcome"]++
		if errors.Is(err, raftpb.ErrSessionExpired) && !c.weather.sessionsExpire() {
			c.find("outcomes", "an operation of a Client, %v, ends with %v, and no session has to expire", o, err)
		}
		o.fate = unknown
		if errors.Is(err, raftpb.ErrSessionExpired) && !gaveUp {
			c.counts["operations of Clients whose session expired in doubt"]++
			o.end = c.now // from here on it is not applied any more
		}
	case errors.Is(err, raftpb.ErrOverloaded):
		c.counts["operations that a Client had no room for"]++
		o.fate, o.end = never, c.now
	default:
		c.counts["operations of Clients not applied"]++
		o.fate, o.end = never, c.now
	}
}

// watchAttempts counts the attempts of Clients as members take them.
func (t *trial) watchAttempts(message any) {
	batch, ok := message.(*mailbox.Batch)
	if !ok {
		return
	}
	for _, m := range batch.Requests {
		c, ok := m.(*request.Request)
		if !ok {
			continue
		}
		o, ok := c.Responder.(*clientRequest)
		if !ok || c == &o.first {
			continue
		}
		t.counts["attempts of Clients after the first"]++
		if last := o.lastRejection; last != nil &&
			strings.HasSuffix(last.Detail, "has not answered") {
			t.counts["attempts of Clients after one that was overdue"]++
		}
		if before, _ := session.Decode(o.first.Payload); before.Session != 0 && before.Session != o.id.Session {
			t.counts["attempts of Clients in another session"]++
		}
	}
}
