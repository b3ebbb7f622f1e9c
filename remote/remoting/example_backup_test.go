package remoting_test

import (
	"context"
	"errors"
	"os"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/persist"
)

// backUp is the code of docs/operating/remoting.md. It writes a backup of the group "bank" to a
// file, and closes the file.
func backUp(ctx context.Context, client *raft.Client, member *actor.PID, file *os.File) error {
	meta, data, err := client.OpenSnapshot(ctx, member)
	if err == nil {
		err = persist.WriteBackup(file, "bank", meta, data)
	}
	return errors.Join(err, file.Sync(), file.Close())
}
