package remoting_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/internal/harness/sampletest"
	raftremote "example.com/raftactor/remote"
	"example.com/raftactor/remote/remoting"
)

// largeBytes do not fit into a frame of gRPC's default size.
const largeBytes = 5_000_000

// A sizer replies to a command or query of [sized] with the requested number of bytes. A command's
// result is otherwise empty. The snapshot has 12 MiB that cannot be compressed.
type sizer struct{}

func sized(requestBytes, resultBytes int) []byte {
	return append(fmt.Appendf(nil, "%08d", resultBytes), make([]byte, requestBytes)...)
}

func (s sizer) Apply(c raft.Command) ([]byte, error) { return s.Query(c.Data) }
func (sizer) Restore(io.Reader) error                { return nil }

func (sizer) Query(query []byte) ([]byte, error) {
	size, err := strconv.Atoi(string(query[:8]))
	return make([]byte, size), err
}

func (sizer) Snapshot() (raft.View, error) {
	data := make([]byte, 12<<20)
	_, err := rand.Read(data)
	return raft.BytesView(data), err
}

// A served is a group, and a client on a host without a member.
type served struct {
	*testing.T
	hosts   []*host // those of the members, that of the client, and an idle one
	members []*actor.PID
	client  *raft.Client
	// breaks counts the frames that a host has rejected for their size.
	breaks atomic.Int64
}

func frameLimit(bytes int) remote.ConfigOption {
	return remote.WithServerOptions(grpc.MaxRecvMsgSize(bytes))
}

// startServed starts a group whose hosts have gRPC's default frame, unless an option changes it.
func startServed(t *testing.T, size int, options ...remote.ConfigOption) *served {
	s := &served{T: t}
	options = append([]remote.ConfigOption{frameLimit(4 << 20)}, options...)
	s.hosts = startHosts(t, size+2, append(options, s.countBreaks, remoting.Prepare)...)
	var members []raft.Member
	for k, h := range s.hosts[:size] {
		members = append(members, raft.Member{ID: raft.ID(k + 1), Address: h.system.Address()})
	}
	for k, h := range s.hosts[:size] {
		pid, err := raft.Spawn(h.system.Root, raft.Config{
			Group: "g", ID: members[k].ID, Members: members, Store: raft.NewMemoryStore(),
			Transport: h.startTransport(t), Logger: hclog.NewNullLogger(),
			CommandBytesMax: 8 << 20,
		}, func() raft.Machine { return sizer{} })
		check(t, err)
		t.Cleanup(func() { _ = h.system.Root.StopFuture(pid).Wait() })
		s.members = append(s.members, actor.NewPID(pid.Address, pid.Id))
	}
	s.client = s.newClient(s.hosts[size])
	return s
}

func (s *served) countBreaks(config *remote.Config) {
	count := func(server any, stream grpc.ServerStream, _ *grpc.StreamServerInfo,
		handler grpc.StreamHandler,
	) error {
		err := handler(server, stream)
		if err != nil && strings.Contains(err.Error(), "larger than max") {
			s.breaks.Add(1)
		}
		return err
	}
	config.ServerOptions = append(config.ServerOptions, grpc.ChainStreamInterceptor(count))
}

// newClient returns a client that has proposed a command.
func (s *served) newClient(h *host) *raft.Client {
	var members []*actor.PID // each caches its process, which belongs to one system
	for _, m := range s.members {
		members = append(members, actor.NewPID(m.Address, m.Id))
	}
	client := raft.NewClient(h.system, members...)
	s.Cleanup(client.Close)
	_, err := client.Propose(s.patient(), sized(0, 0))
	check(s, err)
	return client
}

// relay moves the client to a host with the link, which passes the requests on to remoting. The
// link must start before the host's first message.
func (s *served) relay() {
	h := s.hosts[len(s.hosts)-1]
	conns, err := raftremote.Start(h.system,
		raftremote.Config{Insecure: true, Logger: hclog.NewNullLogger()})
	check(s, err)
	s.Cleanup(func() { _ = conns.Stop(s.Context()) })
	s.client = s.newClient(h)
}

func (s *served) patient() context.Context {
	ctx, cancel := context.WithTimeout(s.Context(), patience)
	s.Cleanup(cancel)
	return ctx
}

// An exchange is a call of a client that returns a result.
type exchange struct {
	call                      func(*raft.Client, context.Context, []byte) (raft.Result, error)
	requestBytes, resultBytes int
}

func (s *served) exchange(e exchange) error {
	result, err := e.call(s.client, s.patient(), sized(e.requestBytes, e.resultBytes))
	if err == nil && len(result.Data) != e.resultBytes {
		return fmt.Errorf("got a result of %d bytes, want %d", len(result.Data), e.resultBytes)
	}
	return err
}

// burst makes many calls at once, and returns one of their errors.
func (s *served) burst(count int, e exchange) (first error) {
	var all sync.WaitGroup
	var once sync.Once
	for range count {
		all.Go(func() {
			if err := s.exchange(e); err != nil {
				once.Do(func() { first = err })
			}
		})
	}
	all.Wait()
	return first
}

func (s *served) expectBreaks(most int64) {
	s.Helper()
	if got := s.breaks.Load(); got > most {
		s.Errorf("got %d broken connections, want at most %d", got, most)
	}
}

func (s *served) expectTooLarge(err error) {
	s.Helper()
	if !errors.Is(err, raft.ErrTooLarge) || !strings.Contains(err.Error(), "4 MiB") ||
		!strings.Contains(err.Error(), "grpc.MaxRecvMsgSize") {
		s.Fatalf("got %v, want ErrTooLarge with the limit and the remedy", err)
	}
}

// exchangesOf returns the four ways in which a call carries so many bytes.
func exchangesOf(bytes int) map[string]exchange {
	return map[string]exchange{
		"command": {(*raft.Client).Propose, bytes, 0},
		"result":  {(*raft.Client).Propose, 0, bytes},
		"query":   {(*raft.Client).Query, bytes, 0},
		"answer":  {(*raft.Client).Query, 0, bytes},
	}
}

func TestTheBurstsOfAClientBreakNoConnection(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	s := startServed(t, 1)
	for _, prepare := range []func(){func() {}, s.relay} {
		prepare()
		for name, e := range exchangesOf(50_000) {
			if err := s.burst(400, e); err != nil {
				t.Fatalf("%s: %v", name, err)
			}
		}
		s.expectBreaks(0)
	}
}

func TestABurstKeepsItsOrderWhileItsMemberStops(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	s := startServed(t, 3)
	indices := make([]raft.Index, 400)
	var all sync.WaitGroup
	for k := range indices {
		all.Add(1)
		done := func(r raft.Result, err error) {
			defer all.Done()
			if indices[k] = r.Index; err != nil {
				t.Errorf("command %d: %v", k, err)
			}
		}
		check(t, s.client.ProposeAsync(s.patient(), sized(50_000, 0), done))
	}
	s.hosts[0].system.Root.Stop(actor.NewPID(s.members[0].Address, s.members[0].Id))
	all.Wait()
	for k := 1; k < len(indices); k++ {
		if indices[k] <= indices[k-1] {
			t.Fatalf("command %d has the index %d, want one after %d", k, indices[k], indices[k-1])
		}
	}
	s.expectBreaks(0)
}

func TestABackupAndASubscriptionBreakNoConnection(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	s := startServed(t, 1)
	check(t, s.burst(100, exchangesOf(200_000)["command"]))
	count := 0
	for _, err := range s.client.Applied(s.patient(), 1) {
		check(t, err)
		if count++; count > 100 {
			break
		}
	}
	_, data, err := s.client.OpenSnapshot(s.patient(), s.members[0])
	check(t, err)
	if size, err := io.Copy(io.Discard, data); err != nil || size < 12<<20 {
		t.Errorf("got %d bytes and %v, want 12 MiB", size, err)
	}
	s.expectBreaks(0)
}

func TestAMessageAboveTheFrameFailsWithTheLimit(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, e := range exchangesOf(largeBytes) {
		t.Run(name, func(t *testing.T) {
			if !proctest.IsAlone(t) {
				return
			}
			s := startServed(t, 1)
			for range 3 {
				s.expectTooLarge(s.burst(3, e))
				check(t, s.exchange(exchangesOf(4_000_000)[name]))
			}
			s.expectBreaks(3)
		})
	}
}

func TestARelayedRequestAboveTheFrameFailsWithTheLimit(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	s := startServed(t, 1)
	s.relay()
	s.expectTooLarge(s.exchange(exchangesOf(largeBytes)["command"]))
	check(t, s.exchange(exchangesOf(0)["command"]))
	s.expectBreaks(3)
}

// The transport reports each broken connection, and the client then tries the next member.
func TestAMessageAboveTheFrameFailsBesideTheTransport(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	s := startServed(t, 3)
	s.hosts[3].startTransport(t)
	for _, e := range exchangesOf(largeBytes) {
		s.expectTooLarge(s.exchange(e))
		check(t, s.exchange(exchangesOf(0)["command"]))
	}
	s.expectBreaks(3 * 2 * 3) // for each member and direction
}

func TestARaisedLimitIsTheOneThatCounts(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	s := startServed(t, 1, frameLimit(6<<20))
	for name, e := range exchangesOf(largeBytes) {
		check(t, s.exchange(e))
		for _, h := range s.hosts {
			h.proxy.Cut() // a loss after a large message is no proof of a limit
		}
		// A large command that meets the broken connection would be repeated only after 52 s.
		check(t, s.exchange(exchangesOf(0)[name]))
		if err := s.exchange(e); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
	}
	s.expectBreaks(0)
	if err := s.exchange(exchangesOf(7 << 20)["answer"]); !errors.Is(err, raft.ErrTooLarge) {
		t.Errorf("got %v, want ErrTooLarge", err)
	}
	check(t, s.exchange(exchangesOf(largeBytes)["answer"]))
}

// A slowStream writes each frame above gRPC's default limit late, as a busy process does.
type slowStream struct{ grpc.ClientStream }

func (s slowStream) SendMsg(message any) error {
	if proto.Size(message.(proto.Message)) > 4<<20 {
		time.Sleep(1500 * time.Millisecond)
	}
	return s.ClientStream.SendMsg(message)
}

func TestASlowSenderFindsTheRaisedLimit(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	slow := func(ctx context.Context, desc *grpc.StreamDesc, conn *grpc.ClientConn, method string,
		streamer grpc.Streamer, options ...grpc.CallOption,
	) (grpc.ClientStream, error) {
		stream, err := streamer(ctx, desc, conn, method, options...)
		return slowStream{stream}, err
	}
	s := startServed(t, 1, frameLimit(6<<20), func(config *remote.Config) {
		config.DialOptions = append(config.DialOptions, grpc.WithChainStreamInterceptor(slow))
	})
	s.expectTooLarge(s.exchange(exchangesOf(7 << 20)["answer"]))
	check(t, s.exchange(exchangesOf(largeBytes)["answer"]))
}

// A watchedStream passes each frame above gRPC's default limit to onLarge, which may reject it.
type watchedStream struct {
	grpc.ServerStream
	onLarge func(*remote.MessageBatch) error
}

func (s watchedStream) RecvMsg(message any) error {
	err := s.ServerStream.RecvMsg(message)
	if m, ok := message.(*remote.RemoteMessage); ok && proto.Size(m) > 4<<20 {
		return s.onLarge(m.GetMessageBatch())
	}
	return err
}

// A test of the limit would reject the size if a further loss fell into it.
func TestAnAcceptedSizeIsTestedOnlyAfterSeveralLosses(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	var paddings atomic.Int64
	var isLimitLowered atomic.Bool
	onLarge := func(batch *remote.MessageBatch) error {
		if isLimitLowered.Load() {
			return errors.New("too large")
		}
		if slices.Contains(batch.GetTypeNames(), "actor.Unwatch") {
			paddings.Add(1)
		}
		return nil
	}
	watch := func(server any, stream grpc.ServerStream, _ *grpc.StreamServerInfo,
		handler grpc.StreamHandler,
	) error {
		return handler(server, watchedStream{stream, onLarge})
	}
	s := startServed(t, 1,
		remote.WithServerOptions(grpc.MaxRecvMsgSize(6<<20), grpc.ChainStreamInterceptor(watch)))
	e := exchangesOf(largeBytes)["query"] // such a command is repeated only after 52 s
	check(t, s.exchange(e))
	time.Sleep(16 * time.Second) // for 15 s, a loss might be due to that query
	check(t, s.exchange(e))
	s.hosts[0].proxy.Cut()
	check(t, s.exchange(exchangesOf(0)["command"]))
	check(t, s.exchange(e))
	if got := paddings.Load(); got > 0 {
		t.Errorf("got %d frames of padding, want none", got)
	}
	isLimitLowered.Store(true)
	s.expectTooLarge(s.exchange(e))
}

func TestASubscriptionEndsAtACommandAboveTheFrame(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	s := startServed(t, 1)
	result, err := s.newClient(s.hosts[0]).Propose(s.patient(), sized(largeBytes, 0))
	check(t, err)
	for command, err := range s.client.Applied(s.patient(), 1) {
		if err != nil || command.Index >= result.Index {
			s.expectTooLarge(err)
		}
	}
	s.expectBreaks(3)
}

// Commands without a session move to the next member only if they have certainly not arrived.
func TestABurstWithoutASessionLeavesADeadMember(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	s := startServed(t, 1, func(config *remote.Config) { config.MaxRetryCount = 1 })
	dead := actor.NewPID(proxytest.FreeAddress(t), raft.Name("g", 2))
	var err error
	s.client, err = raft.NewClientWithConfig(s.hosts[1].system, raft.ClientConfig{
		Members: []*actor.PID{dead, s.members[0]}, NoSession: true,
	})
	check(t, err)
	defer s.client.Close()
	check(t, s.burst(20, exchangesOf(500_000)["command"]))
	s.expectBreaks(0)
}
