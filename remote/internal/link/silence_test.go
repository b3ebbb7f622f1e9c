package link

import (
	"testing"
	"time"

	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/node"
)

type silenceRecorder struct {
	*testMember
	silences chan time.Duration
}

func (r silenceRecorder) Silent(_ node.ID, nanoseconds int64) {
	r.silences <- time.Duration(nanoseconds)
}

func TestMembersLearnOfASilentSystem(t *testing.T) {
	t.Parallel()
	a, b, one, two := startPair(t, nil)
	recorder := silenceRecorder{two, make(chan time.Duration, 100)}
	l, err := b.Register("other", 2, recorder)
	if err != nil {
		t.Fatal(err)
	}
	l.Configure(node.NewConfiguration(node.Member{ID: 1, Address: a.cfg.Address}))
	one.Send(2, b.cfg.Address, heartbeat(1, true))
	receive(t, "the heartbeat", two.envelopes)
	b.proxy.Silence(proxytest.ToServer, true)
	if got, want := receive(t, "the silence", recorder.silences), 400*time.Millisecond; got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}
