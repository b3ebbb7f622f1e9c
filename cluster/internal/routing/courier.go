package routing

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/topics"
)

// Proto.Cluster's delivery actor waits for each subscriber of each batch, so one slow subscriber
// delays all topics of its process. A Courier instead has a lane for each subscriber that has
// messages to handle. The lane's goroutine posts them to the subscriber's mailbox, in order, and
// joins the batches that have arrived meanwhile into one.
//
// Proto.Actor answers a batch when the actor has handled its messages. The lane counts the messages
// until then, and so bounds even the mailbox. It waits only briefly for an answer before it posts
// more. A slow subscriber's backlog is therefore in its mailbox, and does not hold up the move of a
// topic.

const (
	// backlogMessagesMax and backlogBytesMax bound the messages that a subscriber has not handled.
	backlogMessagesMax, backlogBytesMax = 1 << 16, 64 << 20
	// JoinedBytesMax keeps a joined batch far below the size of a frame of remoting.
	JoinedBytesMax = 1 << 20
	// answerWait is how long a lane waits for an answer before it posts the next batch.
	answerWait = 100 * time.Millisecond
	// reminderPause is the silence after which a lane posts an empty batch. An answer may be lost,
	// and an actor that stops answers none of the batches in its mailbox.
	reminderPause = 30 * time.Second
)

var errBacklog = fmt.Errorf("%d messages or %d MiB are waiting for it: make it faster, or "+
	"unsubscribe it", backlogMessagesMax, backlogBytesMax>>20)

// A Courier delivers the batches of topics to subscribers. All methods are safe for concurrent use.
type Courier struct {
	router  *Router
	post    postFunc
	running context.Context
	stop    context.CancelFunc

	mu    sync.Mutex
	lanes map[topics.Subscription]*lane // guarded by mu
}

// A postFunc puts a batch into a subscriber's mailbox, after all batches of its earlier calls. It
// returns the sender that gets the answer.
type postFunc func(context.Context, topics.Subscription, []proto.Message) (*Sender, error)

// A lane exists from a subscriber's first waiting message until it has handled the last one.
type lane struct {
	to topics.Subscription

	// The courier's mu guards these fields. backlog covers the queued and the posted batches.
	queued    []batch
	isPosting bool
	backlog   volume

	// The lane's goroutine owns these fields. posted lists the unanswered batches, oldest first.
	posted   []postedBatch
	postedAt clock.Instant
}

// A volume is an amount of messages.
type volume struct{ count, bytes int }

func (v volume) plus(w volume) volume  { return volume{v.count + w.count, v.bytes + w.bytes} }
func (v volume) minus(w volume) volume { return volume{v.count - w.count, v.bytes - w.bytes} }

// A batch shares its messages with the batches of other lanes, so no lane may change them.
type batch struct {
	messages []proto.Message
	volume
}

type postedBatch struct {
	sender *Sender
	volume
}

func (r *Router) newCourier(post postFunc) *Courier {
	c := &Courier{router: r, post: post, lanes: map[topics.Subscription]*lane{}}
	c.running, c.stop = context.WithCancel(context.Background())
	return c
}

// Deliver queues a batch for subscribers, and returns at once. A subscriber whose backlog is full
// misses the batch, which the router's [Losses] report. The caller must not change the batch later.
func (c *Courier) Deliver(subscribers []topics.Subscription, published *cluster.PubSubBatch) {
	if len(subscribers) == 0 || len(published.Envelopes) == 0 {
		return
	}
	b := batch{published.Envelopes, volume{len(published.Envelopes), SizeOf(published.Envelopes)}}
	for _, s := range c.enqueue(subscribers, b) {
		c.router.Losses.record(s, b.count, errBacklog)
	}
}

// SizeOf returns the number of bytes that messages have on the wire.
func SizeOf(messages []proto.Message) (bytes int) {
	for _, message := range messages {
		bytes += proto.Size(message)
	}
	return bytes
}

// Close waits until all queued messages are in their subscribers' mailboxes. After the timeout, it
// drops the rest, so that they cannot arrive after the messages of a later courier.
func (c *Courier) Close(timeout time.Duration) {
	clock.Poll(timeout, c.hasPostedAll)
	c.stop()
}

func (c *Courier) hasPostedAll() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, l := range c.lanes {
		if l.isPosting || len(l.queued) > 0 {
			return false
		}
	}
	return true
}

// enqueue adds a batch to the lanes of subscribers, and returns those whose backlog is full.
func (c *Courier) enqueue(subscribers []topics.Subscription, b batch) (full []topics.Subscription) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range subscribers {
		l := c.lanes[s]
		if l == nil {
			l = &lane{to: s}
			c.lanes[s] = l
			go c.run(l)
		}
		if l.backlog.count >= backlogMessagesMax || l.backlog.bytes >= backlogBytesMax {
			full = append(full, s)
			continue
		}
		l.queued, l.backlog = append(l.queued, b), l.backlog.plus(b.volume)
	}
	return full
}

// run is the goroutine of a lane.
func (c *Courier) run(l *lane) {
	timer := time.NewTimer(answerWait)
	defer timer.Stop()
	var finished volume
	for {
		batches, isOver := c.take(l, finished)
		if isOver {
			l.forget(len(l.posted))
			return
		}
		if len(batches) > 0 || clock.Now()-l.postedAt >= reminderPause {
			b := join(batches)
			sender, err := c.post(c.running, l.to, b.messages)
			if err != nil {
				c.router.Losses.record(l.to, b.count, err)
				finished = b.plus(l.forget(len(l.posted)))
				continue
			}
			l.posted, l.postedAt = append(l.posted, postedBatch{sender, b.volume}), clock.Now()
		}
		timer.Reset(answerWait)
		l.posted[len(l.posted)-1].sender.await(timer.C)
		finished = c.collectAnswers(l)
	}
}

// take subtracts the finished messages from a lane's backlog, and returns the batches to post next.
// It removes the lane if that has no work left.
func (c *Courier) take(l *lane, finished volume) (batches []batch, isOver bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	l.backlog = l.backlog.minus(finished)
	if len(l.queued) == 0 && (len(l.posted) == 0 || c.running.Err() != nil || c.router.isClosed()) {
		delete(c.lanes, l.to)
		return nil, true
	}
	count, bytes := 0, 0
	for _, b := range l.queued {
		if bytes += b.bytes; count > 0 && bytes > JoinedBytesMax {
			break
		}
		count++
	}
	batches, l.isPosting = l.queued[:count], count > 0
	if l.queued = l.queued[count:]; len(l.queued) == 0 {
		l.queued = nil // release the messages
	}
	return batches, false
}

func join(batches []batch) (joined batch) {
	if len(batches) == 1 {
		return batches[0]
	}
	for _, b := range batches {
		joined.volume = joined.plus(b.volume)
	}
	joined.messages = make([]proto.Message, 0, joined.count)
	for _, b := range batches {
		joined.messages = append(joined.messages, b.messages...)
	}
	return joined
}

// collectAnswers returns the messages that have left the subscriber's mailbox since its last call.
// A mailbox keeps its order, so an answer also covers all earlier batches.
func (c *Courier) collectAnswers(l *lane) volume {
	answered := 0
	for k, b := range l.posted {
		select {
		case reply := <-b.sender.Replies:
			if answered = k + 1; IsRejection(reply) {
				c.router.Losses.record(l.to, b.count, causeOf(reply))
			}
		default:
		}
	}
	return l.forget(answered)
}

// forget stops waiting for the oldest posted batches, and returns their volume.
func (l *lane) forget(count int) (total volume) {
	for _, b := range l.posted[:count] {
		b.sender.Close()
		total = total.plus(b.volume)
	}
	l.posted = slices.Delete(l.posted, 0, count)
	return total
}
