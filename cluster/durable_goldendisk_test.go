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
	withGoldenAccounts(t, "4a85fb6/ondisk.zip", 1, (*estate).expectGoldenAccounts)
}

// A founder of 8e8b314 did the same with its states in memory, and its client's acknowledgements
// were dropped. After each of these calls, it served "add 1; grow 50000" for ACCOUNT-acknowledged,
// whose acknowledgement arrived.
func TestTheGoldenAcknowledgedCallsKeepTheirEffectAndNoReply(t *testing.T) {
	t.Parallel()
	const archive = "8e8b314/grains.zip"
	withGoldenAccounts(t, archive, 2, func(e *estate, golden string, accounts []string) {
		// ACCOUNT has a large state and a large reply, and ACCOUNT-acknowledged only the state.
		e.expectStoredBelow(int64(3*len(accounts)*goldenNoteBytes + goldenNoteBytes/2))
		e.expectGoldenAccounts(golden, accounts)
		for _, identity := range accounts {
			identity += "-acknowledged"
			call := e.readCall(filepath.Join(golden, identity+".call"))
			if reply, err := e.sendAgain(identity, call); err == nil {
				e.Errorf("%s: got a reply with the balance %d, want none", identity, reply.Balance)
			}
			e.expectAccount(identity, 1, strings.Repeat("x", goldenNoteBytes))
		}
	})
}

const goldenNoteBytes = 50_000

// withGoldenAccounts starts a founder from an archive's store and from its backup, each with and
// without StatesOnDisk. scratchFiles is the number of partitions with large states. expect gets the
// unpacked archive, and the accounts that the founder has.
func withGoldenAccounts(
	t *testing.T, archive string, scratchFiles int,
	expect func(e *estate, golden string, accounts []string),
) {
	for name, c := range map[string]struct{ isBackup, isOnDisk bool }{
		"store on disk":    {false, true},
		"store in memory":  {false, false},
		"backup on disk":   {true, true},
		"backup in memory": {true, false},
	} {
		t.Run(name, func(t *testing.T) {
			simulateWith(t, 1, statesOnDisk, func(e *estate) {
				golden, m := unpackArchive(e.T, "../persist/testdata/"+archive), e.machines[0]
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
				expect(e, golden, accounts)
				e.awaitHealth()
				want := 0
				if c.isOnDisk {
					want = scratchFiles
				}
				if files := m.scratchFiles(); len(files) != want {
					e.Errorf("got the scratch files %q, want %d", files, want)
				}
			})
		})
	}
}

// expectGoldenAccounts checks the state, the message, the stored reply and the reminder of each.
func (e *estate) expectGoldenAccounts(golden string, accounts []string) {
	large := strings.Repeat("x", goldenNoteBytes)
	for _, identity := range accounts {
		e.expectAccount(identity, 1, large)
		e.expectAccount(identity+"-friend", 0, "told")
	}
	time.Sleep(3 * time.Minute)
	for _, identity := range accounts {
		reply, err := e.sendAgain(identity, e.readCall(filepath.Join(golden, identity+".call")))
		if err = cmp.Or(err, reply.check(1, large)); err != nil {
			e.Errorf("the stored reply of %s: %v", identity, err)
		}
		e.expectAccount(identity, 1, large, "reminded")
	}
}

func unpackArchive(t *testing.T, name string) (dir string) {
	archive, err := zip.OpenReader(name)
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

func (e *estate) readCall(file string) *wire.Call {
	e.Helper()
	call := &wire.Call{}
	data, err := os.ReadFile(file)
	if err = cmp.Or(err, proto.Unmarshal(data, call)); err != nil {
		e.Fatal(err)
	}
	return call
}

// sendAgain sends a call once more, and returns the reply.
func (e *estate) sendAgain(identity string, call *wire.Call) (account, error) {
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
	return client.call(identity, "")
}
