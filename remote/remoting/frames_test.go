package remoting_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/remote/remoting"
)

// spawnResponder returns the PID of an actor that replies with the result of answer.
func (h *host) spawnResponder(
	t *testing.T, name string, answer func(proto.Message) any,
) *actor.PID {
	pid, err := h.system.Root.SpawnNamed(actor.PropsFromFunc(func(ctx actor.Context) {
		if m, ok := ctx.Message().(proto.Message); ok && ctx.Sender() != nil {
			ctx.Respond(answer(m))
		}
	}), name)
	check(t, err)
	return actor.NewPID(pid.Address, pid.Id)
}

func TestABurstFitsIntoTheFramesOfAnyPeer(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	hosts := startHosts(t, 2, frameLimit(4<<20), remoting.Prepare)
	var receivers []*actor.PID
	for k := range 3 {
		count := 0
		receivers = append(receivers, hosts[1].spawnResponder(t, fmt.Sprint("r", k),
			func(m proto.Message) any {
				count++
				name := proto.MessageName(m).Name()
				return wrapperspb.String(fmt.Sprint(k, " ", count, " ", name))
			}))
	}
	messages := []proto.Message{
		wrapperspb.Bytes(make([]byte, 128<<10)), wrapperspb.String(strings.Repeat("x", 100<<10)),
	}
	var results []func() (any, error)
	for k := range 600 { // they wait for the connection, and so form one batch
		future := hosts[0].system.Root.RequestFuture(receivers[k%3], messages[k%2], patience)
		results = append(results, future.Result)
	}
	for k, result := range results {
		reply, err := result()
		check(t, err)
		want := fmt.Sprint(k%3, " ", k/3+1, " ", proto.MessageName(messages[k%2]).Name())
		if got := reply.(*wrapperspb.StringValue).Value; got != want {
			t.Fatalf("request %d: got %q, want %q", k, got, want)
		}
	}
}

// newerMessage returns a message whose type no program has registered.
func newerMessage(t *testing.T) proto.Message {
	file, err := protodesc.NewFile(&descriptorpb.FileDescriptorProto{
		Name: new("shop.proto"), Package: new("shop"), Syntax: new("proto3"),
		MessageType: []*descriptorpb.DescriptorProto{{Name: new("ApplyCoupon")}},
	}, nil)
	check(t, err)
	return dynamicpb.NewMessage(file.Messages().Get(0))
}

func TestAMessageOfAnUnknownTypeFailsOnlyItsCall(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	hosts := startHosts(t, 2, remoting.Prepare)
	echo := hosts[1].spawnResponder(t, "echo", func(m proto.Message) any { return m })
	newer := hosts[1].spawnResponder(t, "newer", func(proto.Message) any { return newerMessage(t) })
	root := hosts[0].system.Root
	request := root.RequestFuture(echo, newerMessage(t), patience)
	reply := root.RequestFuture(newer, wrapperspb.String("hello"), patience)
	bystander := root.RequestFuture(echo, wrapperspb.String("hello"), patience)
	for name, err := range map[string]error{"request": request.Wait(), "reply": reply.Wait()} {
		if !errors.Is(err, actor.ErrDeadLetter) {
			t.Errorf("an unknown %s: got %v, want %v", name, err, actor.ErrDeadLetter)
		}
	}
	check(t, bystander.Wait())
	hosts[1].awaitLog(t, "shop.ApplyCoupon")
}

func TestTheUnaryMethodsOfRemotingEndNoProcess(t *testing.T) {
	if !proctest.IsAlone(t) {
		return
	}
	h := startHosts(t, 1, remoting.Prepare)[0]
	conn, err := grpc.NewClient(h.system.Address(),
		grpc.WithTransportCredentials(insecure.NewCredentials()))
	check(t, err)
	defer conn.Close()
	client := remote.NewRemotingClient(conn)
	_, err = client.ListProcesses(patient(t), &remote.ListProcessesRequest{})
	expectError(t, err, "does not implement")
}
