package raftactor_test

import (
	"bytes"
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"log/slog"
	"math/big"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/persist"
	raftremote "example.com/raftactor/remote"
	"example.com/raftactor/remote/certs"
	"example.com/raftactor/remote/proxytest"
)

type bank struct{ Accounts map[string]int }

type transfer struct {
	From, To string
	Amount   int
}

var errFunds = errors.New("insufficient funds")

func apply(b *bank, t transfer) (balance int, err error) {
	if b.Accounts == nil {
		b.Accounts = map[string]int{"ann": 100}
	}
	if b.Accounts[t.From] < t.Amount {
		return 0, errFunds
	}
	b.Accounts[t.From] -= t.Amount
	b.Accounts[t.To] += t.Amount
	return b.Accounts[t.From], nil
}

func newSystem() *actor.ActorSystem {
	return actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
		return slog.New(slog.DiscardHandler)
	}))
}

type bankValue = raftactor.Value[bank, transfer, int]

func open(t *testing.T, system *actor.ActorSystem, o raftactor.Options) *bankValue {
	t.Helper()
	v, err := raftactor.Open(system, "bank", o, apply)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func expectBalance(t *testing.T, v *bankValue, name string, want int) {
	t.Helper()
	got := 0
	if err := v.Read(t.Context(), func(b *bank) { got = b.Accounts[name] }); err != nil || got != want {
		t.Errorf("the balance of %s is %d, %v, want %d", name, got, err, want)
	}
}

// A value in memory, and on disk, where it survives restarts.
func TestValue(t *testing.T) {
	for name, dir := range map[string]string{"memory": "", "disk": t.TempDir()} {
		t.Run(name, func(t *testing.T) {
			system := newSystem()
			v := open(t, system, raftactor.Options{Dir: dir})
			if got, err := v.Propose(t.Context(), transfer{"ann", "bob", 30}); got != 70 || err != nil {
				t.Errorf("got %d, %v, want 70", got, err)
			}
			_, err := v.Propose(t.Context(), transfer{"bob", "eve", 1000})
			if !errors.Is(err, errFunds) || !errors.As(err, new(*raftactor.CommandError)) {
				t.Errorf("got %v, want %v", err, errFunds)
			}
			expectBalance(t, v, "bob", 30)
			if err := v.Close(t.Context()); err != nil {
				t.Error(err)
			}
			if dir != "" {
				v = open(t, system, raftactor.Options{Dir: dir})
				defer v.Close(context.Background())
				expectBalance(t, v, "bob", 30)
			}
		})
	}
}

// Watch yields the state, then each command with its result.
func TestWatch(t *testing.T) {
	v := open(t, newSystem(), raftactor.Options{})
	defer v.Close(context.Background())
	for range 3 {
		if _, err := v.Propose(t.Context(), transfer{"ann", "bob", 10}); err != nil {
			t.Fatal(err)
		}
	}
	var got []string
	for change, err := range v.Watch(t.Context()) {
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, fmt.Sprint(change.Command != nil, change.State.Accounts["bob"], change.Result, change.Err))
		if len(got) == 3 {
			break
		}
		amount := 20
		if len(got) == 2 {
			amount = 1000
		}
		if _, err := v.Propose(t.Context(), transfer{"ann", "bob", amount}); err != nil && amount == 20 {
			t.Fatal(err)
		}
	}
	if want := "false 30 0 <nil>, true 50 50 <nil>, true 50 0 insufficient funds"; strings.Join(got, ", ") != want {
		t.Errorf("got  %s\nwant %s", strings.Join(got, ", "), want)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for _, err := range v.Watch(ctx) {
		if !errors.Is(err, context.Canceled) {
			t.Errorf("got %v, want the context's error", err)
		}
	}
}

// An actor gets the result in one of its own turns.
func TestAsk(t *testing.T) {
	system := newSystem()
	v := open(t, system, raftactor.Options{})
	defer v.Close(context.Background())
	results := make(chan string, 2)
	pid := system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		if t, ok := ctx.Message().(transfer); ok {
			v.Ask(ctx, t, func(balance int, err error) { results <- fmt.Sprint(balance, err) })
		}
	}))
	system.Root.Send(pid, transfer{"ann", "bob", 30})
	system.Root.Send(pid, transfer{"eve", "bob", 30})
	got := map[string]bool{<-results: true, <-results: true}
	if !got["70 <nil>"] || !got["0 insufficient funds"] {
		t.Errorf("got %v", got)
	}
}

// Three systems found a group. It continues when one is gone.
func TestFounders(t *testing.T) {
	t.Parallel()
	addresses := []string{proxytest.FreeAddress(t), proxytest.FreeAddress(t), proxytest.FreeAddress(t)}
	founders := fmt.Sprintf("1=%s, 2=%s, 3=%s", addresses[0], addresses[1], addresses[2])
	var values []*bankValue
	for id := uint64(1); id <= 3; id++ {
		v := open(t, newSystem(), raftactor.Options{ID: id, Founders: founders, Insecure: true})
		values = append(values, v)
		defer v.Close(context.Background())
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for _, v := range values {
		if _, err := v.Propose(ctx, transfer{"ann", "bob", 10}); err != nil {
			t.Fatal(err)
		}
	}
	for _, v := range values {
		s, err := v.LeaderStatus(ctx)
		if err != nil || s.Role != raft.Status_LEADER || len(s.Members) != 3 {
			t.Errorf("got %v, %v, want the leader's status", s, err)
		}
		for id := uint64(1); id <= 3; id++ {
			if s, err := v.MemberStatus(ctx, id); err != nil || s.Id != id || s.Group != v.Name() {
				t.Errorf("got %v, %v, want the status of member %d", s, err, id)
			}
		}
	}
	if err := values[0].Close(ctx); err != nil {
		t.Error(err)
	}
	if _, err := values[1].Propose(ctx, transfer{"ann", "bob", 10}); err != nil {
		t.Error(err)
	}
	expectBalance(t, values[2], "bob", 40)
	if err := values[2].Health(ctx); errors.Is(err, raft.ErrNotReady) {
		t.Error(err)
	}
	if err := values[1].Close(ctx); err != nil {
		t.Error(err)
	}
	// A command without a majority is not applied, and the error says so. The first one may have
	// reached the member that has just stopped.
	for err := error(nil); !errors.Is(err, raft.ErrNotApplied); {
		short, cancel := context.WithTimeout(ctx, time.Second)
		if _, err = values[2].Propose(short, transfer{"ann", "bob", 10}); err == nil || ctx.Err() != nil {
			t.Fatalf("got %v, want %v", err, raft.ErrNotApplied)
		}
		cancel()
	}
	if err := values[2].Health(ctx); !errors.Is(err, raft.ErrNotReady) || errors.Is(err, raft.ErrNotLive) {
		t.Errorf("got %v, want %v", err, raft.ErrNotReady)
	}
}

// Several members in one process agree, and a process without a member uses them.
func TestOpenLocalAndConnect(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	all, err := raftactor.OpenLocal(newSystem(), "bank", 3, raftactor.Options{Dir: t.TempDir()}, apply)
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
	address := proxytest.FreeAddress(t)
	member := open(t, newSystem(), raftactor.Options{Founders: "1=" + address, Insecure: true})
	defer member.Close(context.Background())
	client, err := raftactor.Connect(newSystem(), "bank", address, raftactor.Options{Insecure: true}, apply)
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
}

// A member joins a group, votes, leaves and returns.
func TestJoin(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	address := proxytest.FreeAddress(t)
	first := open(t, newSystem(), raftactor.Options{Founders: "1=" + address, Insecure: true})
	defer first.Close(context.Background())
	if _, err := first.Propose(ctx, transfer{"ann", "bob", 10}); err != nil {
		t.Fatal(err)
	}
	options := raftactor.Options{Join: address, Address: proxytest.FreeAddress(t), Insecure: true, Dir: t.TempDir()}
	for range 2 { // it keeps its ID
		joined := open(t, newSystem(), options)
		expectBalance(t, joined, "bob", 10)
		for isVoter := false; !isVoter; {
			s, err := first.Status(ctx)
			if err != nil || len(s.Members) != 2 {
				t.Fatalf("got %v, %v, want 2 members", s, err)
			}
			isVoter = s.Members[1].Voter
		}
		if err := joined.Close(ctx); err != nil {
			t.Fatal(err)
		}
	}
	for range 2 { // it comes back as another member
		joined := open(t, newSystem(), options)
		expectBalance(t, joined, "bob", 10)
		if err := joined.Leave(ctx); err != nil {
			t.Error(err)
		}
	}
	if _, err := first.Propose(ctx, transfer{"ann", "bob", 10}); err != nil {
		t.Error(err)
	}
}

// A member that has joined can start when the member at Join is down.
func TestJoinedMemberStartsFirst(t *testing.T) {
	t.Parallel()
	address, dir := proxytest.FreeAddress(t), t.TempDir()
	first := open(t, newSystem(), raftactor.Options{Founders: "1=" + address, Insecure: true})
	for _, isDown := range []bool{false, true} {
		joined := open(t, newSystem(), raftactor.Options{
			ID: 7, Join: address, Address: proxytest.FreeAddress(t), Insecure: true, Dir: dir,
		})
		if !isDown {
			expectBalance(t, joined, "ann", 0)
			if err := first.Close(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		if err := joined.Close(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
}

// Commands can be protobuf messages.
func TestProtobufCommands(t *testing.T) {
	v, err := raftactor.Open(newSystem(), "sum", raftactor.Options{},
		func(sum *int64, add *wrapperspb.Int64Value) (*wrapperspb.Int64Value, error) {
			*sum += add.Value
			return wrapperspb.Int64(*sum), nil
		})
	if err != nil {
		t.Fatal(err)
	}
	defer v.Close(context.Background())
	if got, err := v.Propose(t.Context(), wrapperspb.Int64(7)); err != nil || got.Value != 7 {
		t.Errorf("got %v, %v, want 7", got, err)
	}
}

// Open names every mistake, and leaves nothing open.
func TestOpenErrors(t *testing.T) {
	system := newSystem()
	for want, o := range map[string]raftactor.Options{
		"want ID=HOST:PORT":               {Founders: "db1:7001", Insecure: true},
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
	_, err = raftactor.Open(system, "lossy", raftactor.Options{}, func(*map[point]string, twice) (map[bool]int, error) { return nil, nil })
	for _, want := range []string{"has keys of type raftactor_test.point", `two fields with the JSON name "ID"`, "has keys of type bool"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	type omitted struct {
		Names map[string]int `json:",omitempty"`
	}
	type stamped struct {
		time.Time
		N int
	}
	_, err = raftactor.Open(system, "lossy", raftactor.Options{Founders: "1=a:1,1=b:99999", TLS: "missing", Dir: os.Args[0]},
		func(*omitted, struct{ stamped }) (map[string]big.Int, error) { return nil, nil })
	for _, want := range []string{
		"use omitzero", "inherits the encoding of time.Time", "use *big.Int",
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
	if _, err := raftactor.Open(newSystem(), "bank", raftactor.Options{Dir: dir}, apply); err == nil {
		t.Error("two systems use one directory")
	}
}

// A command with a field that this program does not know is rejected, and stops no member.
func TestUnknownFieldsAreRejected(t *testing.T) {
	system := newSystem()
	v := open(t, system, raftactor.Options{})
	defer v.Close(context.Background())
	expectBalance(t, v, "ann", 0)
	reply, err := system.Root.RequestFuture(v.PID(), &raft.Propose{Command: []byte(`{"Currency":"EUR"}`)}, time.Minute).Result()
	if rejected, ok := reply.(*raft.Rejected); !ok || rejected.Code != raft.Code_INVALID || !strings.Contains(rejected.Detail, "Currency") {
		t.Errorf("got %v, %v, want INVALID with the field", reply, err)
	}
	expectBalance(t, v, "ann", 0)
}

func Example() {
	v, err := raftactor.Open(newSystem(), "bank", raftactor.Options{}, apply)
	if err != nil {
		panic(err)
	}
	ctx := context.Background()
	defer v.Close(ctx)
	fmt.Println(v.Propose(ctx, transfer{"ann", "bob", 30}))
	fmt.Println(v.Propose(ctx, transfer{"bob", "eve", 1000}))
	fmt.Println(v.Read(ctx, func(b *bank) { fmt.Println(b.Accounts) }))
	// Output:
	// 70 <nil>
	// 0 insufficient funds
	// map[ann:70 bob:30]
	// <nil>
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
	addresses := []string{proxytest.FreeAddress(t), proxytest.FreeAddress(t)}
	founders := fmt.Sprintf("1=%s,2=%s", addresses[0], addresses[1])
	first := open(t, newSystem(), raftactor.Options{
		ID: 1, Founders: founders, TLS: filepath.Join(dir, "db1"), Codec: gobCodec{},
	})
	defer first.Close(context.Background())

	tls, err := raftremote.LoadTLS(filepath.Join(dir, "db2.crt"), filepath.Join(dir, "db2.key"),
		filepath.Join(dir, "ca.crt"))
	if err != nil {
		t.Fatal(err)
	}
	system := newSystem()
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

type gobCodec struct{}

func (gobCodec) Marshal(v any) ([]byte, error) {
	var b bytes.Buffer
	err := gob.NewEncoder(&b).Encode(v)
	return b.Bytes(), err
}

func (gobCodec) Unmarshal(data []byte, v any) error {
	return gob.NewDecoder(bytes.NewReader(data)).Decode(v)
}

// The environment configures a member. A misspelt variable is an error.
func TestOptionsFromEnv(t *testing.T) {
	t.Setenv("RAFTACTOR_ID", "2")
	t.Setenv("RAFTACTOR_FOUNDERS", "1=db1:7001,2=db2:7001")
	t.Setenv("RAFTACTOR_INSECURE", "true")
	got, err := raftactor.OptionsFromEnv()
	if want := (raftactor.Options{ID: 2, Founders: "1=db1:7001,2=db2:7001", Insecure: true}); got != want || err != nil {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
	t.Setenv("RAFTACTOR_ID", "two")
	t.Setenv("RAFTACTOR_PEERS", "db1")
	_, err = raftactor.OptionsFromEnv()
	if err == nil || !strings.Contains(err.Error(), "RAFTACTOR_ID=two") || !strings.Contains(err.Error(), "RAFTACTOR_PEERS=db1: unknown") {
		t.Errorf("got %v, want both errors", err)
	}
}

// A member whose apply function panics has ended, and reports the reason. A result that cannot be encoded only fails
// its own command.
func TestFailures(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	v, err := raftactor.Open(newSystem(), "inverse", raftactor.Options{}, func(_ *int, n int) (float64, error) {
		if n < 0 {
			panic("negative")
		}
		return 1 / float64(n), nil
	})
	if err != nil {
		t.Fatal(err)
	}
	defer v.Close(context.Background())
	if _, err := v.Propose(ctx, 0); err == nil || !strings.Contains(err.Error(), "cannot be encoded as float64") {
		t.Errorf("got %v, want an error", err)
	}
	if got, err := v.Propose(ctx, 2); got != 0.5 || err != nil {
		t.Errorf("got %v, %v, want 0.5", got, err)
	}
	if _, err := v.Propose(ctx, -1); !errors.Is(err, raft.ErrUnknown) || !strings.Contains(err.Error(), "apply panicked at value_test.go:") {
		t.Errorf("got %v, want the panic and its place", err)
	}
	<-v.Done()
	if err := v.Err(); err == nil || !strings.Contains(err.Error(), "negative") {
		t.Errorf("got %v, want the panic", err)
	}
}

// A member that has lost its directory, or has none, returns to its group by itself.
func TestLostDirectory(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	addresses := []string{proxytest.FreeAddress(t), proxytest.FreeAddress(t), proxytest.FreeAddress(t)}
	founders := fmt.Sprintf("1=%s,2=%s,3=%s", addresses[0], addresses[1], addresses[2])
	var members []*bankValue
	for id := uint64(1); id <= 3; id++ {
		v := open(t, newSystem(), raftactor.Options{ID: id, Founders: founders, Insecure: true})
		defer func() { v.Close(context.Background()) }()
		members = append(members, v)
	}
	propose := func(v *bankValue) {
		t.Helper()
		if _, err := v.Propose(ctx, transfer{"ann", "bob", 10}); err != nil {
			t.Fatal(err)
		}
	}
	propose(members[0])
	for _, o := range []raftactor.Options{
		{ID: 3, Founders: founders, Insecure: true},
		{Join: addresses[0], Address: addresses[2], Insecure: true},
	} {
		if err := members[2].Close(ctx); err != nil {
			t.Error(err)
		}
		members[2] = open(t, newSystem(), o)
		for isVoter := false; !isVoter; {
			own, err := members[2].Status(ctx)
			if err != nil {
				t.Fatal(err)
			}
			leader, err := members[0].LeaderStatus(ctx)
			if ctx.Err() != nil {
				t.Fatal("the member does not vote again")
			}
			isVoter = err == nil && len(leader.Members) == 3 && leader.Members[2].Voter &&
				leader.Members[2].Incarnation == own.Incarnation
		}
	}
	if err := members[0].Close(ctx); err != nil { // now the member is needed for a majority
		t.Error(err)
	}
	propose(members[1])
	expectBalance(t, members[2], "bob", 20)
}

// All machines get new addresses at once. The members continue with their directories.
func TestAllMembersMove(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	dirs := []string{t.TempDir(), t.TempDir(), t.TempDir()}
	for move := range 2 {
		addresses := []string{proxytest.FreeAddress(t), proxytest.FreeAddress(t), proxytest.FreeAddress(t)}
		founders := fmt.Sprintf("1=%s,2=%s,3=%s", addresses[0], addresses[1], addresses[2])
		var members []*bankValue
		for i, dir := range dirs {
			members = append(members, open(t, newSystem(), raftactor.Options{
				ID: uint64(i + 1), Founders: founders, Dir: dir, Insecure: true,
			}))
			defer members[i].Close(context.Background())
		}
		if got, err := members[1].Propose(ctx, transfer{"ann", "bob", 10}); got != 90-10*move || err != nil {
			t.Fatalf("got %d, %v, want %d", got, err, 90-10*move)
		}
		for isRecorded := false; !isRecorded; {
			s, err := members[0].LeaderStatus(ctx)
			isRecorded = err == nil && !slices.ContainsFunc(s.Members, func(m *raft.MemberInfo) bool {
				return m.Address != addresses[m.Id-1]
			})
			if ctx.Err() != nil {
				t.Fatal("the group has not recorded the new addresses")
			}
		}
		for _, m := range members {
			if err := m.Close(ctx); err != nil {
				t.Error(err)
			}
		}
	}
}

// A process with the ID of a running member takes no member's place, and the group continues.
func TestCopiedID(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	addresses := []string{proxytest.FreeAddress(t), proxytest.FreeAddress(t), proxytest.FreeAddress(t)}
	founders := fmt.Sprintf("1=%s,2=%s,3=%s", addresses[0], addresses[1], addresses[2])
	var members []*bankValue
	for id := uint64(1); id <= 3; id++ {
		v := open(t, newSystem(), raftactor.Options{ID: id, Founders: founders, Insecure: true})
		defer v.Close(context.Background())
		members = append(members, v)
	}
	if _, err := members[0].Propose(ctx, transfer{"ann", "bob", 10}); err != nil {
		t.Fatal(err)
	}
	if err := members[2].Close(ctx); err != nil {
		t.Error(err)
	}
	for id := uint64(1); id <= 2; id++ { // one of them leads
		impostor := open(t, newSystem(), raftactor.Options{ID: id, Founders: founders, Listen: addresses[2], Insecure: true})
		for range 20 {
			if _, err := members[id%2].Propose(ctx, transfer{"ann", "bob", 1}); err != nil {
				t.Fatal(err)
			}
			time.Sleep(50 * time.Millisecond) // the impostor tries to take the place
		}
		if err := impostor.Close(ctx); err != nil {
			t.Error(err)
		}
	}
	expectBalance(t, members[0], "bob", 50)
}

// A value only stops its own member, and learns of its failure also if the application's event handlers panic or block.
func TestValuesKeepApart(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	system := newSystem()
	blocked := make(chan struct{})
	defer close(blocked)
	system.EventStream.Subscribe(func(event any) {
		switch event.(type) {
		case *raft.Failed:
			panic("a handler of the application")
		case *raft.LeaderChanged:
			<-blocked
		}
	})
	start := func() *raftactor.Value[int, int, int] {
		v, err := raftactor.Open(system, "sum", raftactor.Options{}, func(sum *int, n int) (int, error) {
			if n < 0 {
				panic("negative")
			}
			*sum += n
			return *sum, nil
		})
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
	first := start()
	if _, err := first.Propose(context.Background(), -1); err == nil || !strings.Contains(err.Error(), "negative") {
		t.Errorf("got %v, want the panic", err)
	}
	<-first.Done()
	if err := first.Close(ctx); err != nil {
		t.Error(err)
	}
	second := start()
	defer second.Close(context.Background())
	if err := first.Close(ctx); err != nil {
		t.Error(err)
	}
	if got, err := second.Propose(ctx, 2); got != 2 || err != nil {
		t.Errorf("got %d, %v, want 2", got, err)
	}
	if err := second.Err(); err != nil {
		t.Error(err)
	}
}

// Members whose stores were repaired found no empty group, but return to one that has the data.
func TestRepairedStores(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	addresses := []string{proxytest.FreeAddress(t), proxytest.FreeAddress(t), proxytest.FreeAddress(t)}
	founders := fmt.Sprintf("1=%s,2=%s,3=%s", addresses[0], addresses[1], addresses[2])
	start := func(id int, dir string) *bankValue {
		return open(t, newSystem(), raftactor.Options{ID: uint64(id), Founders: founders, Dir: dir, Insecure: true})
	}
	repaired := func() string {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, persist.RepairedFile), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		return dir
	}
	dirs := []string{t.TempDir(), t.TempDir(), t.TempDir()}
	members := []*bankValue{start(1, dirs[0]), start(2, dirs[1]), start(3, dirs[2])}
	if _, err := members[0].Propose(ctx, transfer{"ann", "bob", 10}); err != nil {
		t.Fatal(err)
	}
	for _, m := range members {
		if err := m.Close(ctx); err != nil {
			t.Error(err)
		}
	}
	members = []*bankValue{start(1, repaired()), start(2, repaired()), start(3, repaired())}
	early, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	if _, err := members[0].Propose(early, transfer{"ann", "bob", 10}); err == nil {
		t.Error("members without data have founded a group")
	}
	for _, m := range members {
		if err := m.Close(ctx); err != nil {
			t.Error(err)
		}
	}
	for i, dir := range []string{dirs[0], dirs[1], repaired()} {
		members[i] = start(i+1, dir)
		defer members[i].Close(context.Background())
	}
	expectBalance(t, members[2], "bob", 10)
}

func TestAskTimesOut(t *testing.T) {
	system, limits := newSystem(), raft.Limits{RequestTimeout: 50 * time.Millisecond}
	members, err := raftactor.OpenLocal(system, "bank", 2, raftactor.Options{Limits: limits}, apply)
	must(t, err)
	must(t, members[1].Close(t.Context()))
	defer members[0].Close(context.Background())
	ctx, answer := context.WithCancelCause(patient(t))
	system.Root.Spawn(actor.PropsFromFunc(func(c actor.Context) {
		members[0].Ask(c, transfer{}, func(_ int, err error) { answer(err) })
	}))
	if <-ctx.Done(); !errors.Is(context.Cause(ctx), raft.ErrNotApplied) {
		t.Errorf("got %v, want ErrNotApplied", context.Cause(ctx))
	}
}

func TestCommandErrorsMatchWrappedErrors(t *testing.T) {
	err := &raftactor.CommandError{Reason: fmt.Errorf("ann: %w", errFunds).Error()}
	if !errors.Is(err, errFunds) || errors.Is(err, errors.New("funds")) {
		t.Errorf("%q must match only whole parts", err)
	}
}
