package value

import (
	"time"

	"example.com/raftactor/internal/engine/request/querybatch"
)

const (
	// batchedBytesMax limits a call and an answer in a batch, so that a batch needs no pages, and a
	// large answer delays no small one.
	batchedBytesMax = 2000
	// batchWorkMax is the time after which a member leaves the rest of a batch unanswered. Many slow
	// queries would otherwise look like one that hangs.
	batchWorkMax = 50 * time.Millisecond
)

// answerBatch answers the calls of a batch. An answer is empty if its call has to come alone.
func (m *Machine) answerBatch(batch []byte) ([]byte, error) {
	requests := querybatch.Split(batch)
	if requests == nil {
		return nil, errUnknownRequest
	}
	reply, start := querybatch.New(len(batch)), time.Now()
	for _, request := range requests {
		var answer []byte
		if hasPrefix(request, requestAnswer) && time.Since(start) < batchWorkMax {
			answer = m.answerBatched(callIn(request))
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
