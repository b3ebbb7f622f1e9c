package service

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	raftcluster "example.com/raftactor/cluster"
)

// DocumentBytes is the size of the text in each reply of the program Edits.
const DocumentBytes = 26_000

// edits checks that each edit of the only client has one effect, and gets its whole reply.
type edits struct {
	*grains
	reporter *reporter
	begun    atomic.Int64
	// revisions is the set of the revisions in all replies.
	revisions sync.Map
}

// call edits the document in the client. In a member, it reports the size of the replicas.
func (e *edits) call(ctx context.Context, _ int) error {
	if e.isMember {
		stored := e.provider.Status(ctx).StoredBytes
		e.reporter.set(func(r *Report) { r.StoredBytes = stored })
		return nil
	}
	e.begun.Add(1)
	reply, err := e.cluster.Request("document", kinds[1], &emptypb.Empty{})
	if err != nil {
		return err
	}
	var host int
	var revision int64
	var text string
	_, err = fmt.Sscan(reply.(*wrapperspb.StringValue).Value, &host, &revision, &text)
	if err != nil {
		return err
	}
	_, isRepeated := e.revisions.LoadOrStore(revision, true)
	if begun := e.begun.Load(); isRepeated || revision > begun || len(text) != DocumentBytes {
		return fmt.Errorf("got %d bytes of revision %d after %d edits; repeated: %t",
			len(text), revision, begun, isRepeated)
	}
	e.reporter.set(func(r *Report) { r.Editor = host })
	return nil
}

// A document counts its edits, and answers each with its host, that count, and its text.
type document struct {
	host  int
	state struct {
		Revision int64
		Text     string
	}
}

func (d *document) Receive(ctx actor.Context) {
	switch ctx.Message().(type) {
	case *actor.Started:
		raftcluster.Keep(ctx, &d.state)
	case *emptypb.Empty:
		d.state.Revision++
		d.state.Text = strings.Repeat("x", DocumentBytes)
		ctx.Respond(wrapperspb.String(fmt.Sprintln(d.host, d.state.Revision, d.state.Text)))
	}
}
