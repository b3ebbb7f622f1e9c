package raftactortest

import (
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"example.com/raftactor/internal/harness/fatetest"
)

const (
	// One in failureOdds requests fails, so that some retries fail, too.
	failureOdds = 6
	// failuresPerSecondMax keeps injected failures from dominating a workload with large bursts.
	failuresPerSecondMax = 10
	// retriesMax limits how often fateChooser.retry injects a fate again, because for some requests it
	// can never take effect.
	retriesMax = 10
)

var writeFates = []fatetest.Fate{
	fatetest.ReplyLost, fatetest.RequestLost, fatetest.Delayed, fatetest.Rejected,
}

// possibleFates lists the outcomes that the kit may inject into each class of request: those that
// the API allows. A grain's handling of a message of Tell or of a reminder (LetterTurn) is never
// rejected. The message would lose its place in the order, which in production happens only if the
// grain itself fails.
var possibleFates = map[fatetest.Class][]fatetest.Fate{
	fatetest.Command:       writeFates,
	fatetest.FencedCommand: writeFates,
	fatetest.GrainCall:     writeFates,
	fatetest.Alarm:         {fatetest.Delayed}, // the leader proposes it again meanwhile
	fatetest.Read:          {fatetest.Rejected},
	fatetest.CallTurn:      {fatetest.Repeated, fatetest.Rejected},
	fatetest.LetterTurn:    {fatetest.Repeated},
}

// rareFates lists the injected outcomes that a seed uses only once per target, indexed by the seed
// modulo 3. After ErrUnknown, a user's check must accept that the command was applied, and also
// that it was not. A lost request could therefore hide a doubled effect, and a lost reply a lost
// effect. So some seeds avoid one or the other.
var rareFates = [][]fatetest.Fate{
	{},
	{fatetest.RequestLost},
	{fatetest.ReplyLost, fatetest.Delayed},
}

// A fateChooser decides which requests and turns of grains fail, and how. It first injects each
// possible failure once into each [target], so that even infrequent requests fail, and then
// continues at random. The zero value fails no request. It is safe for concurrent use.
type fateChooser struct {
	late lateReplies

	mu sync.Mutex
	// Guarded by mu.

	// random is nil while no request is to fail.
	random *rand.Rand
	rare   []fatetest.Fate
	// owed lists, for each target, the fates that are still to be injected.
	owed    map[target][]fatetest.Fate
	retries int
	// failures counts the random failures in the current second, whose Unix time is in second.
	second   int64
	failures int
}

// A target is a class of requests to one group, or to one kind of grains.
type target struct {
	class       fatetest.Class
	group, kind string
}

func targetOf(r fatetest.Request) target { return target{r.Class, r.Group, r.Kind} }

func (c *fateChooser) begin(seed uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.random, c.rare = rand.New(rand.NewPCG(0, seed)), rareFates[seed%uint64(len(rareFates))]
	c.owed = map[target][]fatetest.Fate{}
}

func (c *fateChooser) end() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.random = nil
}

func (c *fateChooser) choose(t target) fatetest.Fate {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.random == nil {
		return fatetest.Untouched
	}
	possible := possibleFates[t.class]
	owed, isKnown := c.owed[t]
	if !isKnown {
		for _, fate := range possible { // let the retry after each fate succeed
			owed = append(owed, fate, fatetest.Untouched)
		}
	}
	if len(owed) > 0 {
		c.owed[t] = owed[1:]
		return owed[0]
	}
	if second := time.Now().Unix(); second != c.second {
		c.second, c.failures = second, 0
	}
	if c.failures == failuresPerSecondMax || c.random.IntN(failureOdds) > 0 {
		return fatetest.Untouched
	}
	c.failures++
	fate := possible[c.random.IntN(len(possible))]
	for len(possible) > 1 && slices.Contains(c.rare, fate) {
		fate = possible[c.random.IntN(len(possible))]
	}
	return fate
}

// retry injects a fate of rareFates once more, after a different fault has kept it from taking
// effect.
func (c *fateChooser) retry(t target, fate fatetest.Fate) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.random != nil && slices.Contains(c.rare, fate) && c.retries < retriesMax {
		c.retries++
		c.owed[t] = append(c.owed[t], fate, fatetest.Untouched)
	}
}
