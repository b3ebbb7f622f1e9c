package remoting

import "example.com/raftactor/node"

// A busy follower can forward many commands in one request, a burst, which the leader answers in
// parts. [node.Receiver] promises a transport exactly one answer, so a raft actor uses bursts only
// if its link asks for them. A leader announces in its heartbeats that it takes bursts.

// A burstReceiver is the inbox of a raft actor. A wrapper lacks the method, and therefore sees no
// request with several answers.
type burstReceiver interface{ AnswersBursts() }

// A burstRequest is a forwarded request that may be a burst.
type burstRequest interface{ AwaitsAnswers() bool }

// CarriesBursts asks the raft actor for bursts.
func (m *member) CarriesBursts() (carries bool) {
	m.call(func(inbox node.Receiver) { _, carries = inbox.(burstReceiver) })
	return carries
}

// awaitsAnswers reports whether a request is a burst with commands that have no reply yet.
func awaitsAnswers(request node.ForwardedRequest) bool {
	burst, ok := request.(burstRequest)
	return ok && burst.AwaitsAnswers()
}
