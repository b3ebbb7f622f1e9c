package apply

import "example.com/raftactor/internal/wire/request"

// markDetail sets r.DetailBytes, the length of the detail: a suffix of the result that members
// neither store nor compare. See SplitResult in [hooks.Machine].
func (a *applier) markDetail(r *request.Reply) {
	if split := a.machine.SplitResult; split != nil {
		_, detail := split(r.Result)
		r.DetailBytes = uint8(len(detail))
	}
}
