package raftcluster

import (
	"archive/zip"
	"fmt"
	"os"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/simtest"
)

// A purse is the state of the grains in kept.zip, as the newer of two programs declares it.
type purse struct {
	Balance, Bonus int64
	Last           struct{ Amount, Fee int64 }
}

func (p *purse) deposit(amount int64) {
	p.Balance, p.Bonus, p.Last.Amount, p.Last.Fee = p.Balance+amount, p.Bonus+1, amount, 2
}

// startPurses starts a program whose grains take deposits, and answer each with their state.
func startPurses[S any](t *testing.T, p *simtest.Process, deposit func(*S, int64)) *node {
	kind := cluster.NewKind("Purse", actor.PropsFromProducer(func() actor.Actor {
		var state S
		return actor.ReceiveFunc(func(ctx actor.Context) {
			switch m := ctx.Message().(type) {
			case *actor.Started:
				Keep(ctx, &state)
			case *wrapperspb.Int64Value:
				if m.Value != 0 {
					deposit(&state, m.Value)
				}
				ctx.Respond(wrapperspb.String(fmt.Sprint(state)))
			}
		})
	}))
	o := Options{Durable: []string{kind.Kind}, Partitions: 2, Raft: raftactor.Options{
		ID: p.Options.ID, Founders: p.Options.Founders, Dir: p.Options.Dir, Insecure: true,
		Compress: p.Options.Compress, Limits: p.Options.Limits,
	}}
	n := configureIn(t, p.System, o, cluster.WithKinds(kind))
	n.startSimulated(t, true)
	return n
}

// In bbe0dff, each grain got 10 from the newer program. After a rollback to a program without Bonus
// and Fee, it got 5: one grain before the snapshots, and one after them.
func TestTheGoldenFieldsThatAnOlderProgramHasKeptAreThere(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(1)[0]
		archive, err := zip.OpenReader("../persist/testdata/bbe0dff/kept.zip")
		if err != nil {
			t.Fatal(err)
		}
		defer archive.Close()
		if err := os.CopyFS(p.Options.Dir, archive); err != nil {
			t.Fatal(err)
		}
		n := startPurses(t, p, (*purse).deposit)
		for _, identity := range []string{"snapshot", "log"} {
			const want = "{15 1 {5 2}}"
			reply, err := n.Request(identity, "Purse", wrapperspb.Int64(0))
			if got, _ := reply.(*wrapperspb.StringValue); err != nil || got.GetValue() != want {
				t.Errorf("%s: got %s and %v, want %s", identity, got.GetValue(), err, want)
			}
		}
	})
}
