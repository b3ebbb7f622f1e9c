package producttest

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	raftremote "example.com/raftactor/remote"
	"example.com/raftactor/remote/certs"
)

// Several members in one process agree, and a process without a member uses them.
func TestOpenLocalAndConnect(t *testing.T) {
	simulate(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		all, err := raftactor.OpenLocal(newSystem(t), "bank", 3, raftactor.Options{Dir: t.TempDir()}, apply)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := all[0].Propose(ctx, transfer{"ann", "bob", 10}); err != nil {
			t.Fatal(err)
		}
		for _, v := range all {
			expectBalance(t, v, "bob", 10)
			defer v.Close(context.Background())
		}
		address := freeAddress(t)
		member := open(t, newSystem(t),
			raftactor.Options{Founders: "1=" + address, Insecure: true, InMemory: true})
		defer member.Close(context.Background())
		client, err := raftactor.Connect(newSystem(t), "bank", address, raftactor.Options{Insecure: true}, apply)
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close(context.Background())
		if got, err := client.Propose(ctx, transfer{"ann", "bob", 10}); got != 90 || err != nil {
			t.Errorf("got %d, %v, want 90", got, err)
		}
		expectBalance(t, client, "bob", 10)
		for change, err := range client.Watch(ctx) {
			if err != nil {
				t.Fatal(err)
			}
			if change.Command != nil {
				if change.State.Accounts["bob"] != 30 || change.Result != 70 {
					t.Errorf("got %+v, want 30 and 70", change)
				}
				break
			}
			if _, err := member.Propose(ctx, transfer{"ann", "bob", 20}); err != nil {
				t.Fatal(err)
			}
		}
	})
}

// Open names every mistake, and leaves nothing open.
func TestOpenErrors(t *testing.T) {
	sampletest.SkipIfQuick(t)
	system := newSystem(t)
	for want, o := range map[string]raftactor.Options{
		"want ID=HOST:PORT":               {Founders: "db1:7001", Insecure: true},
		"is not in the Founders":          {Founders: "1=a:1,2=b:1", Address: "c:1"},
		"ID is missing":                   {Founders: "1=db1:7001,2=db2:7001", Insecure: true},
		"member 4 is not one of":          {ID: 4, Founders: "1=db1:7001", Insecure: true},
		"need TLS":                        {Founders: "1=127.0.0.1:7001"},
		"the member has no address":       {Insecure: true},
		"use one address":                 {Founders: "1=db1:7001", Address: "db2:7001", Insecure: true},
		"missing.crt":                     {Address: "127.0.0.1:7001", TLS: "missing"},
		"Join needs an Address":           {Join: "db1:7001", Insecure: true},
		"set Dir or Store":                {Dir: "data", Store: raft.NewMemoryStore()},
		"not a directory":                 {Dir: "/dev/null/data"},
		"cannot assign requested address": {Founders: "1=192.0.2.1:7001", Insecure: true},
	} {
		o.InMemory = o.Dir == ""
		if _, err := raftactor.Open(system, "bank", o, apply); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	type hidden struct{ Accounts struct{ balance int } }
	_, err := raftactor.Open(system, "hidden", raftactor.Options{}, func(*hidden, any) (func(), error) { return nil, nil })
	for _, want := range []string{"Accounts.balance, which is not exported", "command type interface", "result type func()"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	_, err = raftactor.OpenLocal[hidden, int, int](system, "local", 0, raftactor.Options{}, nil)
	for _, want := range []string{"is not exported", "count is 0", "apply is nil"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	type point struct{ X, Y int }
	type named struct{ ID int }
	type alsoNamed struct{ ID int }
	type twice struct {
		named
		alsoNamed
	}
	_, err = raftactor.Open(system, "lossy", raftactor.Options{}, func(*map[*point]string, twice) (map[bool]int, error) { return nil, nil })
	for _, want := range []string{"has keys of type *producttest.point", `two fields with the JSON name "ID"`, "has keys of type bool"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	type stamped struct {
		time.Time
		N int
	}
	_, err = raftactor.Open(system, "lossy", raftactor.Options{Founders: "1=a:1,1=b:99999", TLS: "missing", Dir: os.Args[0]},
		func(*int, struct{ stamped }) (int, error) { return 0, nil })
	for _, want := range []string{
		"inherits the encoding of time.Time",
		"repeats an ID", `invalid founder "1=b:99999"`, "missing.crt", "not a directory",
	} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	dir := t.TempDir()
	first := open(t, system, raftactor.Options{Dir: dir})
	defer first.Close(context.Background())
	if _, err := raftactor.Open(system, "bank", raftactor.Options{ID: 2}, apply); err == nil {
		t.Error("two groups have one name")
	}
	second, err := raftactor.Open(system, "other", raftactor.Options{Dir: dir}, apply)
	if err != nil {
		t.Fatalf("a second group in the same directory: %v", err)
	}
	for range 2 { // the second Close does nothing
		if err := second.Close(t.Context()); err != nil {
			t.Error(err)
		}
	}
	if _, err := first.Propose(t.Context(), transfer{"ann", "bob", 10}); err != nil {
		t.Errorf("another group in the directory was closed: %v", err)
	}
	if _, err := raftactor.Open(newSystem(t), "bank", raftactor.Options{Dir: dir}, apply); err == nil {
		t.Error("two systems use one directory")
	}
}

// Members authenticate each other with certificates from files, and use an open store and remote.
func TestOwnStoreRemoteAndTLS(t *testing.T) {
	t.Parallel()
	authority, err := certs.NewAuthority()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for _, name := range []string{"db1", "db2"} {
		if err := authority.WriteFiles(dir, name, "raft://test/"+name, "127.0.0.1"); err != nil {
			t.Fatal(err)
		}
	}
	addresses := []string{freeAddress(t), freeAddress(t)}
	founders := fmt.Sprintf("1=%s,2=%s", addresses[0], addresses[1])
	first := open(t, newSystem(t), raftactor.Options{
		ID: 1, Founders: founders, TLS: filepath.Join(dir, "db1"), Codec: gobCodec{},
		InMemory: true,
	})
	defer first.Close(context.Background())

	tls, err := raftremote.LoadTLS(filepath.Join(dir, "db2.crt"), filepath.Join(dir, "db2.key"),
		filepath.Join(dir, "ca.crt"))
	if err != nil {
		t.Fatal(err)
	}
	system := newSystem(t)
	remote, err := raftremote.Start(system, raftremote.Config{Listen: addresses[1], TLS: tls})
	if err != nil {
		t.Fatal(err)
	}
	defer remote.Stop(context.Background())
	second := open(t, system, raftactor.Options{
		ID: 2, Founders: founders, Remote: remote, Store: raft.NewMemoryStore(), Codec: gobCodec{},
	})
	defer second.Close(context.Background())
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if got, err := second.Propose(ctx, transfer{"ann", "bob", 10}); got != 90 || err != nil {
		t.Errorf("got %d, %v, want 90", got, err)
	}
	expectBalance(t, first, "bob", 10)
}
