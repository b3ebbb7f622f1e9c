package routing

import (
	"sync"
	"testing"
	"time"

	"example.com/raftactor/raftpb"
)

// checkWith returns the report of a check of member 1, which answers if it is asked.
func (f *fixture) checkWith(t *testing.T, reply any) (r report, requests int) {
	var checker sync.WaitGroup
	checker.Go(func() { r = f.check(t.Context(), members(1)[0]) })
	requests = f.answer("a:1", reply)
	checker.Wait()
	return r, requests
}

func TestStreamsShareAFreshReport(t *testing.T) {
	withRouter(t, members(1), func(t *testing.T, f *fixture) {
		fit := report{grade: gradeFit, firstIndex: 7}
		for _, step := range []struct {
			pause    time.Duration
			reply    any
			want     report
			requests int
		}{
			{0, &raftpb.Status{FirstIndex: 7}, fit, 1},
			{0, &raftpb.Status{FirstIndex: 8}, fit, 0},
			{reportFreshness, &raftpb.Rejected{Code: raftpb.Code_STOPPED}, report{}, 1},
			{reportFreshness, &raftpb.Status{FirstIndex: 7}, fit, 1},
		} {
			time.Sleep(step.pause)
			got, requests := f.checkWith(t, step.reply)
			if got != step.want || requests != step.requests {
				t.Errorf("%v: got %v after %d requests, want %v after %d", step.reply, got,
					requests, step.want, step.requests)
			}
		}
		time.Sleep(reportFreshness)
		if got := f.check(t.Context(), members(1)[0]); got != (report{}) {
			t.Errorf("without a reply: got %v, want no report", got)
		}
	})
}

func TestTheCheckOfAStreamLetsTheWorkerSleep(t *testing.T) {
	withRouter(t, members(1), func(t *testing.T, f *fixture) {
		if f.checkWith(t, statusOf(1)); f.Group() != 0 {
			t.Error("the worker has got the status of a stream")
		}
		f.Discover()
		if f.answer("a:1", statusOf(1)); f.Group() != 5 {
			t.Errorf("after the worker's own request: got the group %d, want 5", f.Group())
		}
	})
}
