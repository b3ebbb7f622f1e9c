package etcd

import (
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/workload"
)

// async has the library's asynchronous storage writes: the node goes on stepping messages
// while another goroutine writes the log.
var async = contender.Contender{
	Name: plain.Name + "-async", Kinds: []workload.Kind{workload.InProcess, workload.InProcesses},
	Start: variant{isAsync: true}.start,
}

// carryOutAsync is carryOut with asynchronous storage writes.
func (n *node) carryOutAsync(rd raft.Ready) bool {
	for i, m := range rd.Messages {
		switch m.GetTo() {
		case raft.LocalAppendThread:
			write := rd
			write.Messages = m.Responses
			select {
			case n.toSave <- write:
			case <-n.stopping:
				return false
			}
		case raft.LocalApplyThread: // as with Advance, the node does not wait for the applier
			for _, response := range m.Responses {
				_ = n.raw.Step(response)
			}
		default:
			n.send(rd.Messages[i : i+1])
		}
	}
	return n.handOver(rd)
}

// saveAll saves all waiting writes with one sync, and then sends their messages.
func (n *node) saveAll() {
	var writes []raft.Ready
	var own []*raftpb.Message
	for first := range n.toSave {
		writes, own = append(writes[:0], first), own[:0]
		for len(n.toSave) > 0 {
			writes = append(writes, <-n.toSave)
		}
		n.saveLog(writes...)
		for _, write := range writes {
			n.transport.send(write.Messages) // skips those to this node
			for _, m := range write.Messages {
				if m.GetTo() == n.number {
					own = append(own, m)
				}
			}
		}
		if len(own) > 0 {
			n.inbox.put(own...)
		}
	}
}
