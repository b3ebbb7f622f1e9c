package value

import (
	"time"

	"example.com/raftactor/internal/wire/querybatch"
)

const (
	// batchedBytesMax limits the size of each call and each answer in a batch, so that a batch
	// needs no paging, and a large answer delays no small one.
	batchedBytesMax = 2000
	// batchWorkMax is the time after which a member leaves the rest of a batch unanswered. Many
	// slow queries would otherwise look like a state machine that hangs.
	batchWorkMax = 50 * time.Millisecond
)

// answerBatch answers the calls of a batch. An empty answer means that the client must send that
// call separately.
func (m *Machine) answerBatch(batch []byte) ([]byte, error) {
	requests := querybatch.Split(batch)
	if requests == nil {
		return nil, errUnknownRequest
	}
	prefix := requestAnswer
	if m.IsLocalRead(batch) {
		prefix = requestLocalAnswer
	}
	reply, start := querybatch.New(len(batch)), time.Now()
	for _, request := range requests {
		var answer []byte
		if hasPrefix(request, prefix) && time.Since(start) < batchWorkMax {
			answer = m.answerBatched(request[len(prefix):])
		}
		reply = querybatch.Append(reply, "", answer)
	}
	return reply, nil
}

func (m *Machine) answerBatched(encoded []byte) []byte {
	c, err := m.findCall(encoded)
	if err != nil {
		return nil
	}
	answer, err := c.answer(m.state.Read)
	if err != nil || len(answer) > batchedBytesMax {
		return nil
	}
	return answer
}
