package main

import (
	"context"
	"time"
)

// callTimeout is the timeout of each call of the contenders in this file.
const callTimeout = 5 * time.Second

// deadlineContenders have the commands of raftactor-json, and give each call a context of its own,
// as a program does that follows the tutorial.
func deadlineContenders() []contender {
	return []contender{
		withDeadlines(ownName, openJSON.start),
		withDeadlines(etcd.name, etcdVariant{form: formJSON}.start),
		withDeadlines(etcdAsync.name, etcdVariant{isAsync: true, form: formJSON}.start),
	}
}

func withDeadlines(library string, start func(plan) ([]replica, error)) contender {
	return contender{
		name: library + "-deadline", kinds: []kind{inProcesses}, isVariant: true,
		form: formJSON, hasDeadlines: true,
		start: withLeader(start, func(r replica) replica { return deadlineReplica{r} }),
	}
}

type deadlineReplica struct{ replica }

func (r deadlineReplica) propose(_ context.Context, command []byte) error {
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	return r.replica.propose(ctx, command)
}
