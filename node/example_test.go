package node_test

import (
	"fmt"
	"log"

	"example.com/raftactor/node"
)

// Three nodes elect a leader, and commit a command. One queue stands for the network and the disks.
func Example() {
	nodes := map[node.ID]*node.Node{}
	for id := node.ID(1); id <= 3; id++ {
		cfg := node.Config{ID: id, Seed: uint64(id), Bootstrap: node.Voters(1, 2, 3)}
		n, err := node.New(cfg, node.NewMemoryLog(node.Incarnation(id)))
		if err != nil {
			log.Fatal(err)
		}
		nodes[id] = n
	}

	type input struct {
		to    node.ID
		event node.Event
	}
	// run passes an event to a node, and then all events that follow from it.
	run := func(to node.ID, event node.Event) {
		for queue := []input{{to, event}}; len(queue) > 0; queue = queue[1:] {
			id := queue[0].to
			actions, err := nodes[id].Step(queue[0].event)
			if err != nil {
				log.Fatal(err)
			}
			for _, action := range actions {
				switch a := action.(type) {
				case *node.Send: // the next Step reuses the message, so the queue needs a copy
					message := node.Clone(a.Message)
					queue = append(queue, input{a.To, &node.Receive{Message: message}})
				case *node.Sync: // with a disk, the later Sends of this step wait for the fsync
					queue = append(queue, input{id, &node.Synced{Seq: a.Seq}})
				case *node.Apply:
					for _, e := range a.Entries {
						if e.Kind == node.EntryCommand {
							fmt.Printf("node %d applies %s\n", id, e.Data)
						}
						queue = append(queue, input{id, &node.MachineApplied{Index: e.Index}})
					}
				}
			}
		}
	}

	for nodes[1].Leader() == node.None {
		for id := node.ID(1); id <= 3; id++ {
			run(id, &node.Tick{Elapsed: 1})
		}
	}
	run(nodes[1].Leader(), &node.Propose{Commands: [][]byte{[]byte("hello")}})
	// Unordered output:
	// node 1 applies hello
	// node 2 applies hello
	// node 3 applies hello
}
