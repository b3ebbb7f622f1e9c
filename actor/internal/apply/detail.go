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

// compared returns the bytes that members compare for the result of the step that has just run. See
// ComparedResult in [hooks.Machine].
func (a *applier) compared(s *step) []byte {
	if other := a.machine.ComparedResult; other != nil && s.kind == stepApply {
		if result := other(); result != nil {
			return result
		}
	}
	return s.reply.PlainResult()
}
