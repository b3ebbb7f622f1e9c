package durable

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"example.com/raftactor/cluster/internal/durable/wire"
	"example.com/raftactor/internal/wire/grainadmin"
)

// A letter for a grain in a different partition is committed to an outbox, with an increasing
// number. The leader sends each outbox in order, and retries until the receiver has committed the
// letters. The receiver stores the highest number from each partition, so it detects a duplicate
// however late it arrives.
//
// The numbers are timestamps. Even if a partition loses its last commands in a disaster recovery,
// it therefore does not reuse a number that the receiver has seen.

const (
	// mailBytes is the size at which a Mail is full.
	mailBytes = 64 << 10
	// outboxBytesMax limits the letters that wait for one partition.
	outboxBytesMax = 16 << 20
)

// An outbox is the leader's in-memory state for its letters to one partition. The leader's lock
// guards it.
type outbox struct {
	// bytes includes the letters that are not committed yet.
	bytes int
	// confirmed is the highest number that the receiver has confirmed to this leader.
	confirmed uint64
	// overdraftLevel is the highest level (see overdraft.go) of the letters since the outbox was last
	// empty.
	overdraftLevel uint32
	// isPosting is true while a goroutine sends the letters.
	isPosting bool
}

func (pl *partitionLeader) openOutboxes() {
	pl.mu.Lock()
	defer pl.mu.Unlock()
	pl.outboxes = make([]outbox, len(pl.service.slots))
	for letter := range pl.pending.Outboxes() {
		pl.outboxes[letter.To].add(letter.Bytes, letter.OverdraftLevel)
		pl.startPosting(letter.To)
	}
}

func (o *outbox) add(bytes int, overdraftLevel uint32) {
	if o.bytes == 0 {
		o.overdraftLevel = 0
	}
	o.bytes, o.overdraftLevel = o.bytes+bytes, max(o.overdraftLevel, overdraftLevel)
}

func partitionOf(identity string, count int) int { return grainadmin.PartitionOf(identity, count) }

func (pl *partitionLeader) partitionOf(letter *wire.Letter) int {
	return partitionOf(letter.Identity, len(pl.outboxes))
}

// checkOutbox returns an error if a letter cannot be sent now. The caller holds mu.
func (pl *partitionLeader) checkOutbox(letter *wire.Letter) error {
	if to := pl.partitionOf(letter); pl.outboxes[to].bytes >= outboxBytesMax {
		return fmt.Errorf("%d MiB of messages wait for partition %d, which is the limit: see the "+
			"problems in the status", outboxBytesMax>>20, to)
	}
	return nil
}

// post adds a letter to this partition's queue, or to an outbox, which sends it after the commit.
// The caller holds mu.
func (pl *partitionLeader) post(letter *wire.Letter) {
	to := pl.partitionOf(letter)
	if to == pl.partition {
		pl.enqueue(letter, 0)
		return
	}
	pl.outboxes[to].add(pl.pending.AddMail(to, pl.stamp(), letter), letter.OverdraftLevel)
	pl.pending.AfterCommit(func() {
		pl.mu.Lock()
		defer pl.mu.Unlock()
		pl.startPosting(to)
	})
}

// startPosting starts the goroutine that sends an outbox, unless it is running. The caller holds
// mu.
func (pl *partitionLeader) startPosting(to int) {
	if pl.outboxes[to].isPosting {
		return
	}
	pl.outboxes[to].isPosting = true
	go func() {
		for mail := pl.nextMail(to, nil); mail != nil; mail = pl.nextMail(to, mail) {
			if !pl.service.sendMail(pl.running, outgoingMail{pl, to, mail}) {
				return
			}
		}
	}()
}

// An outgoingMail is the [subject] of a request that sends letters.
type outgoingMail struct {
	from *partitionLeader
	to   int
	*wire.Mail
}

func (m outgoingMail) partitionIn(int) int { return m.to }

// fill reads the outbox's overdraft level anew for each attempt, because the level may rise while
// the receiver rejects the mail.
func (m outgoingMail) fill(request *wire.Request, _ *clock) (mayRun bool) {
	m.from.mu.Lock()
	defer m.from.mu.Unlock()
	request.Body = &wire.Request_Mail{Mail: &wire.Mail{
		From: uint32(m.from.partition), Letters: m.Letters, Numbers: m.Numbers,
		OverdraftLevel: m.from.outboxes[m.to].overdraftLevel,
	}}
	return true
}

// nextMail removes the letters in confirmed, which may be nil, from the outbox. It returns the next
// committed letters. If there are none, it clears isPosting and returns nil.
func (pl *partitionLeader) nextMail(to int, confirmed *wire.Mail) *wire.Mail {
	pl.mu.Lock()
	defer pl.mu.Unlock()
	box := &pl.outboxes[to]
	for k, n := range confirmed.GetNumbers() {
		pl.pending.BeginWrites()
		pl.pending.RemoveMail(to, n)
		box.confirmed, box.bytes = n, box.bytes-len(confirmed.Letters[k])
	}
	mail := pl.table.Mail(to, box.confirmed, mailBytes)
	if box.isPosting = len(mail.Letters) > 0; !box.isPosting {
		return nil
	}
	return mail
}

// onMail puts the new letters into the queue. The caller holds mu.
func (pl *partitionLeader) onMail(mail *wire.Mail, by requester) {
	if pl.table.HeldUntil() > pl.clock.now() || !pl.hasBudgetForMail(mail) {
		pl.refuse(by, wire.Reply_HELD)
		return
	}
	for k, n := range mail.Numbers {
		letter := &wire.Letter{}
		if k >= len(mail.Letters) || proto.Unmarshal(mail.Letters[k], letter) != nil {
			pl.reply(by, &wire.Outcome{Failure: "invalid letter"}, false)
			return
		}
		if n > pl.pending.Received(mail.From) {
			pl.pending.BeginWrites()
			pl.pending.SetReceived(mail.From, n)
			pl.enqueue(letter, 0)
		}
	}
	pl.reply(by, &wire.Outcome{}, true)
}
