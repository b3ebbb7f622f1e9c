package producttest

import (
	"context"
	"iter"
	"strings"
	"testing"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/simtest"
)

// Queries are registered by the type of the state. So a client with another type is like a program
// that knows only its own queries.
type clientTotal int

func tripled(total *clientTotal, _ bool) (int, error) { return 3 * int(*total), nil }

func TestAClientGetsItsOwnAnswerForANameThatIsAmbiguousAtTheMember(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Founder()
		logs := logTo(p)
		member := openSum(t, p)[0]
		add(t, member, 1)
		client, err := raftactor.Connect(w.System(), "sum", p.Address,
			raftactor.Options{Insecure: true},
			func(total *clientTotal, n int) (int, error) { return addUp((*int)(total), n) })
		must(t, err)
		defer client.Close(context.Background())
		raftactor.NewQuery("scaled", scale(3).times)
		query := raftactor.NewQuery("scaled", tripled)
		next, stop := iter.Pull2(query.Watch(patient(t), client, true))
		defer stop()
		if got, err, _ := next(); got != 3 {
			t.Errorf("Watch: got %d, %v, want 3", got, err)
		}

		raftactor.NewQuery("scaled", scale(5).times)
		add(t, member, 1)
		if got, err, _ := next(); got != 6 {
			t.Errorf("Watch: got %d, %v, want 6", got, err)
		}
		if got, err := query.Get(patient(t), client, true); got != 6 {
			t.Errorf("Get: got %d, %v, want 6", got, err)
		}
		expectRecord(t, logs, "several queries have one name.*query=scaled")
	})
}

func TestAnAmbiguousNameWorksWithAStateThatExceedsOneReply(t *testing.T) {
	type clientText string
	const size = 5 << 20
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Founder()
		member, err := raftactor.Open(p.System, "text", p.Options,
			func(text *string, n int) (int, error) { *text = strings.Repeat("x", n); return 0, nil })
		must(t, err)
		defer member.Close(context.Background())
		_, err = member.Propose(patient(t), size)
		must(t, err)
		for n := range 2 {
			raftactor.NewQuery("length", func(*string, bool) (int, error) { return n, nil })
		}
		client, err := raftactor.Connect(w.System(), "text", p.Address,
			raftactor.Options{Insecure: true}, func(*clientText, int) (int, error) { return 0, nil })
		must(t, err)
		defer client.Close(context.Background())
		length := raftactor.NewQuery("length",
			func(text *clientText, _ bool) (int, error) { return len(*text), nil })
		if got, err := length.Get(patient(t), client, true); got != size {
			t.Errorf("got %d, %v, want %d", got, err, size)
		}
	})
}
