package apply

import (
	"example.com/raftactor/internal/engine/hooks"
	"example.com/raftactor/internal/engine/request"
)

// markDetail marks the end of a command's result that only this release knows.
func (a *applier) markDetail(r *request.Reply) {
	if splitter, ok := a.machine.(hooks.ResultSplitter); ok {
		_, detail := splitter.SplitResult(r.Result)
		r.DetailBytes = uint8(len(detail))
	}
}
