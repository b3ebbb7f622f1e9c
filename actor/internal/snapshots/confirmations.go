package snapshots

import (
	"slices"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/actor/internal/peers"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
)

// confirmations holds back the replies and events that call a snapshot durable, until the log
// record that names the snapshot is synced. After a crash, a store drops a snapshot file that has
// no such record.
type confirmations struct {
	*core.Member
	syncs *peers.Syncs

	// seq is the number of the sync that covers the newest record of a snapshot or compaction.
	seq     uint64
	waiting []confirmation
}

type confirmation struct {
	seq   uint64
	index node.Index
	// request is the request to answer. If it is nil, the event SnapshotSaved is published instead.
	request *request.Request
}

// onRecordWritten must be called after a step that may have logged a snapshot or a compaction.
func (c *confirmations) onRecordWritten() { c.seq = c.syncs.Requested() }

// reply answers a request as soon as the log's snapshot, which is at index, is durable.
func (c *confirmations) reply(r *request.Request, index node.Index) {
	c.waiting = append(c.waiting, confirmation{seq: c.seq, index: index, request: r})
	c.sendDurable()
}

// publish publishes SnapshotSaved as soon as the log's snapshot, which is at index, is durable.
func (c *confirmations) publish(index node.Index) {
	c.waiting = append(c.waiting, confirmation{seq: c.seq, index: index})
	c.sendDurable()
}

// sendDurable sends the confirmations whose syncs are complete, and drops timed-out requests.
func (c *confirmations) sendDurable() {
	c.waiting = slices.DeleteFunc(c.waiting, func(w confirmation) bool {
		switch {
		case !c.syncs.IsComplete(w.seq):
			return w.request != nil && w.request.Answered.Load()
		case w.request != nil:
			w.request.Answer(c.System, request.Reply{Index: w.index})
		default:
			c.Publish(&event.SnapshotSaved{
				Group: c.Config.Group, Member: c.Config.ID, Index: w.index,
			})
		}
		return true
	})
}
