package apply

import "example.com/raftactor/internal/engine/request"

// markDetail records in r how many bytes at the end of the result are a detail, which earlier
// releases do not know. See SplitResult in [hooks.Machine].
func (a *applier) markDetail(r *request.Reply) {
	if split := a.machine.SplitResult; split != nil {
		_, detail := split(r.Result)
		r.DetailBytes = uint8(len(detail))
	}
}
