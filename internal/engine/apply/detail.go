package apply

import "example.com/raftactor/internal/engine/request"

// markDetail marks the end of a command's result that only this release knows.
func (a *applier) markDetail(r *request.Reply) {
	if split := a.machine.SplitResult; split != nil {
		_, detail := split(r.Result)
		r.DetailBytes = uint8(len(detail))
	}
}
