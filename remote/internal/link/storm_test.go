package link

import (
	"bytes"
	"encoding/binary"
	"flag"
	"math"
	"math/rand/v2"
	"net"
	"runtime"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	raft "example.com/raftactor/actor"
)

var storm = flag.Int("storm", 500, "number of hostile connections in TestStorm")

// hostileFrames returns frames of an attacker who knows the protocol.
func hostileFrames(r *rand.Rand, kind connKind, target string) (frames []byte) {
	f := newFrame(nil)
	h := &hello{
		versionMin: versionMin, versionMax: versionMax, kind: kind, system: "attacker", dialed: target,
		address: "127.0.0.1:1", process: r.Uint64(), frameBytesMax: math.MaxUint32,
	}
	f.encodePart(partHello, func() { f.hello(h) })
	frames = append(frames, f.frame()...)
	for range r.IntN(5) {
		f = newFrame(nil)
		if kind != clientConn {
			e := randomEnvelope(r)
			e.Group = "another group" // without TLS, everyone can speak for a real member
			f.encodeEnvelope(e, []answer{{number: r.Uint64(), data: randomBytes(r)}})
			a := answer{number: r.Uint64(), data: randomBytes(r)}
			f.encodePart(partAnswer, func() { f.answer(&a) })
		} else {
			request, _ := proto.Marshal(&raft.Query{Payload: randomBytes(r), MinIndex: r.Uint64()})
			names := []string{"Query", "Propose", "OpenSession", "Subscribe", "GrantCredit", "AwaitReady", "GetStatus", "Nonsense"}
			m := actorMessage{
				kind: actorMessageKind(r.IntN(6)), to: []string{"raft/g/1", "raft/g/2", "raft/g/1/log", "x"}[r.IntN(4)],
				from: string(randomBytes(r)), requestID: r.Uint32(), data: request,
				name: string(MessagePackage) + "." + names[r.IntN(len(names))],
			}
			f.encodePart(partActorMessage, func() { f.actorMessage(&m) })
		}
		frames = append(frames, f.frame()...)
	}
	return frames
}

// mutate damages, repeats or cuts off frames.
func mutate(r *rand.Rand, frames []byte) []byte {
	switch r.IntN(6) {
	case 0:
		for range 1 + r.IntN(8) {
			frames[r.IntN(len(frames))] = byte(r.Uint32())
		}
	case 1:
		frames = frames[:r.IntN(len(frames))]
	case 2:
		frames = append(frames, frames...) // a second hello
	case 3:
		frames = binary.LittleEndian.AppendUint32(frames, r.Uint32())
	case 4:
		frames = append(frames, bytes.Repeat([]byte{0}, 100_000)...) // 25,000 empty frames
	}
	return frames
}

// Hostile connections stop no actor, change no term, and use little memory.
func TestStorm(t *testing.T) {
	systems, clients, pids := startGroup(t, 3, nil)
	status, err := clients[0].Status(t.Context(), pids[0])
	if err != nil {
		t.Fatal(err)
	}
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	var running sync.WaitGroup
	for worker := range uint64(8) {
		running.Go(func() {
			r := rand.New(rand.NewPCG(7, worker))
			for range *storm / 8 {
				target := systems[r.IntN(len(systems))].cfg.Address
				c, err := net.Dial("tcp", target)
				if err != nil {
					t.Error(err)
					return
				}
				_, _ = c.Write([]byte(Preamble))
				_, _ = c.Write(mutate(r, hostileFrames(r, connKind(r.IntN(5)), target)))
				if r.IntN(8) == 0 { // waits for replies, but reads none
					time.Sleep(20 * time.Millisecond)
				}
				c.Close()
			}
		})
	}
	running.Wait()
	for i, c := range clients {
		propose(t, c)
		s, err := c.Status(t.Context(), pids[i])
		if err != nil || s.Term != status.Term {
			t.Errorf("member %d: %v, term %d, want %d", i+1, err, s.GetTerm(), status.Term)
		}
	}
	runtime.GC()
	runtime.ReadMemStats(&after)
	if grown := int64(after.HeapAlloc) - int64(before.HeapAlloc); grown > 64<<20 {
		t.Errorf("the memory has grown by %d MiB", grown>>20)
	}
}
