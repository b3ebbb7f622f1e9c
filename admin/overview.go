package admin

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"time"

	"example.com/raftactor/internal/group/verdict"
)

// An overview summarizes all groups at one point in time.
type overview struct {
	TimeUnixMs int64           `json:"time_unix_ms"`
	Verdict    verdict.Verdict `json:"verdict"`
	Groups     []summary       `json:"groups"` // the worst first
}

// A summary is a row of the overview.
type summary struct {
	Name          string          `json:"name"`
	Verdict       verdict.Verdict `json:"verdict"`
	Leader        uint64          `json:"leader"` // 0: none
	LeaderAddress string          `json:"leader_address"`
	Self          uint64          `json:"self"` // the member in this process, or 0
	Members       int             `json:"members"`
	Answering     int             `json:"answering"`
	CommitIndex   uint64          `json:"commit_index"`
}

func summarize(of Group, g statuses) summary {
	s := summary{
		Name: of.Name(), Verdict: g.verdict(of), Self: g.self(of),
		Leader: g.Leader.GetId(), LeaderAddress: g.Leader.GetAddress(),
		Members: len(g.Best.GetMembers()), CommitIndex: g.Best.GetCommitIndex(),
	}
	for _, m := range g.Best.GetMembers() {
		if g.Answers[m.Id] != nil {
			s.Answering++
		}
	}
	return s
}

func newOverview(now time.Time, groups []summary) *overview {
	slices.SortFunc(groups, func(a, b summary) int {
		return cmp.Or(verdict.Compare(a.Verdict, b.Verdict), cmp.Compare(a.Name, b.Name))
	})
	verdicts := make([]verdict.Verdict, len(groups))
	for i, g := range groups {
		verdicts[i] = g.Verdict
	}
	return &overview{now.UnixMilli(), verdict.OfAll(verdicts), groups}
}

// currentOverview returns the overview that a request may read, or nil if ctx is done first.
func (h *handler) currentOverview(ctx context.Context, r *http.Request) *overview {
	o := h.overviews.current(ctx)
	isHidden := func(s summary) bool { return !h.showsDetails(r, s.Name) }
	return o.get(o.full != nil && !slices.ContainsFunc(o.full.Groups, isHidden))
}

func (h *handler) overview(w http.ResponseWriter, r *http.Request) {
	if o := h.currentOverview(r.Context(), r); o != nil {
		replyJSON(w, o)
	}
}
