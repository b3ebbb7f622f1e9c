package store

import "example.com/raftactor/cluster/internal/durable/wire"

// expiredMax limits the outcomes that one call of ExpireOutcomes removes.
const expiredMax = 4096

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

// HasExpiredOutcomes reports whether a stored outcome has a deadline before now.
func (p *Pending) HasExpiredOutcomes(now uint64) bool {
	key, _ := p.rows.first(callRow, "")
	return key != "" && numberIn(key[len(callRow):]) < now
}

// ExpireOutcomes removes outcomes whose deadline is before now. It does so only in a batch that has
// other writes, so that an idle partition writes nothing.
func (p *Pending) ExpireOutcomes(now uint64) {
	if len(p.last().rows) == 0 {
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
