package raftcluster

import (
	"archive/zip"
	"cmp"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/cluster/internal/durable/wire"
)

// A founder of 4a85fb6 with StatesOnDisk served one call for the account "snapshot", took a backup,
// served one for the account "log", and was killed. Each call had a timeout of ten minutes, and
// this script. The program failed at the message for the friend.
//
//	add 1; grow 50000; tell ACCOUNT-friend note told; after 3m due note reminded
func TestTheGoldenStatesOnDiskAreReadWholeWithAndWithoutTheOption(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ isBackup, isOnDisk bool }{
		"store on disk":    {false, true},
		"store in memory":  {false, false},
		"backup on disk":   {true, true},
		"backup in memory": {true, false},
	} {
		t.Run(name, func(t *testing.T) {
			simulateWith(t, 1, statesOnDisk, func(e *estate) {
				golden, m := unpackOnDisk(e.T), e.machines[0]
				e.crash(m)
				accounts := []string{"snapshot", "log"}
				m.options.StatesOnDisk = c.isOnDisk
				m.options.Raft.Dir = filepath.Join(golden, "store")
				if c.isBackup {
					accounts = accounts[:1]
					e.wipe(m)
					e.ctlAt(m, "restore", "--all", filepath.Join(golden, "backup"))
				}
				time.Sleep(time.Minute)
				e.start(m)
				time.Sleep(time.Minute)
				large := strings.Repeat("x", 50_000)
				for _, identity := range accounts {
					e.expectAccount(identity, 1, large)
					e.expectAccount(identity+"-friend", 0, "told")
				}
				time.Sleep(3 * time.Minute)
				for _, identity := range accounts {
					reply := e.repeatCall(identity, filepath.Join(golden, identity+".call"))
					if err := reply.check(1, large); err != nil {
						e.Errorf("the stored reply of %s: %v", identity, err)
					}
					e.expectAccount(identity, 1, large, "reminded")
				}
				e.awaitHealth()
				if files := m.scratchFiles(); c.isOnDisk != (len(files) == 1) {
					e.Errorf("got the scratch files %q, want one only with the option", files)
				}
			})
		})
	}
}

func unpackOnDisk(t *testing.T) (dir string) {
	archive, err := zip.OpenReader("../persist/testdata/4a85fb6/ondisk.zip")
	if err != nil {
		t.Fatal(err)
	}
	defer archive.Close()
	dir = t.TempDir()
	if err := os.CopyFS(dir, archive); err != nil {
		t.Fatal(err)
	}
	return dir
}

// repeatCall sends the wire.Call in a file once more, and returns the reply.
func (e *estate) repeatCall(identity, file string) account {
	e.Helper()
	call := &wire.Call{}
	data, err := os.ReadFile(file)
	if err = cmp.Or(err, proto.Unmarshal(data, call)); err != nil {
		e.Fatal(err)
	}
	client := e.client()
	defer client.stop()
	client.meddle.Store(new(func(message any, deliver func(any)) {
		if r, ok := actor.UnwrapEnvelopeMessage(message).(*wire.Request); ok && r.GetCall() != nil {
			r = proto.CloneOf(r)
			r.Body = &wire.Request_Call{Call: call}
			sender := actor.UnwrapEnvelopeSender(message)
			message = &actor.MessageEnvelope{Message: r, Sender: sender}
		}
		deliver(message)
	}))
	reply, err := client.call(identity, "")
	if err != nil {
		e.Fatal(err)
	}
	return reply
}
