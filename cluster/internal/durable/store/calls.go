package store

import (
	"strings"

	"google.golang.org/protobuf/types/known/anypb"

	"example.com/raftactor/cluster/internal/durable/wire"
)

const (
	// expiredMax limits the outcomes that one call of ExpireOutcomes removes.
	expiredMax = 4096
	// largeResponseBytes is the size from which a response is worth dropping before its deadline.
	// That costs a message and a write, and leaves a row of about emptyOutcomeBytes.
	largeResponseBytes, emptyOutcomeBytes = 1 << 10, 100
)

// IsLarge reports whether a response is worth a call of [Pending.DropResponse]. It may be nil.
func IsLarge(response *anypb.Any) bool { return len(response.GetValue()) >= largeResponseBytes }

// OutcomeBytes estimates the memory for the stored outcome with a response, or returns zero for
// nil.
func OutcomeBytes(response *anypb.Any) int {
	if response == nil {
		return 0
	}
	return emptyOutcomeBytes + len(response.TypeUrl) + len(response.Value)
}

func isCallKey(key string) bool { return strings.HasPrefix(key, callRow) }

// A CallKey identifies a call. All attempts of the call have the same key.
type CallKey struct{ key string }

// KeyOf returns the key of a call.
func KeyOf(c *wire.Call) CallKey { return CallKey{callRow + number(c.Deadline) + c.Id} }

// Outcome returns the stored outcome of a call, or nil.
func (p *Pending) Outcome(k CallKey) *wire.Outcome {
	value := p.rows.get(k.key)
	if value == "" {
		return nil
	}
	outcome := &wire.Outcome{}
	mustDecode(value[len(nonEmpty):], outcome)
	return outcome
}

// PutOutcome stores the outcome of a call.
func (p *Pending) PutOutcome(k CallKey, outcome *wire.Outcome) {
	p.put(k.key, nonEmpty+mustEncode(outcome))
}

// DropResponse replaces the stored outcome of a call, if it has one, by an empty outcome.
func (p *Pending) DropResponse(k CallKey) {
	if len(p.rows.get(k.key)) > len(nonEmpty) {
		p.BeginWrites()
		p.PutOutcome(k, &wire.Outcome{})
	}
}

// HasExpiredOutcomes reports whether a stored outcome has a deadline before now.
func (p *Pending) HasExpiredOutcomes(now uint64) bool {
	key, _ := p.rows.first(callRow, "")
	return key != "" && numberIn(key[len(callRow):]) < now
}

// ExpireOutcomes removes outcomes whose deadline is before now. It does so only in a batch that has
// other writes, so that an idle partition writes nothing.
func (p *Pending) ExpireOutcomes(now uint64) {
	if !p.HasNewWrites() {
		return
	}
	var expired []string
	end := callRow + number(now)
	for key := range p.rows.scan(callRow, "") {
		if key >= end || len(expired) == expiredMax {
			break
		}
		expired = append(expired, key)
	}
	if len(expired) > 0 {
		p.BeginWrites()
	}
	for _, key := range expired {
		p.put(key, "")
	}
}
