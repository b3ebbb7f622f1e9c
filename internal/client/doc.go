// Package client implements raft.Client, which documents its promises to users.
//
// # The problem
//
// Messages get lost and leaders change, so one request may need several attempts. Meanwhile the
// client has to keep the order of commands, limit its memory, and not overload the group. At the
// end, it has to know whether a command that has failed can still take effect.
//
// The group applies a command at most once, because the command has a sequence number in the
// client's session. The commands of Ask and ProposeAsync are ordered: they are applied in the order
// of their calls. Any other request is unordered, and may pass them.
//
// # One list
//
// One list contains the client's commands (list.go). Reads and the other requests have a second
// list of the same type, and the opening of a session has a third. A request has one of four
// states:
//
//	waiting ──> queued ──> in flight ──> finished
//	               ^           │
//	               └───────────┘  the attempt was rejected, or its reply is late
//
// The states differ in what the request waits for:
//
//   - A waiting request does not fit within InFlightMax and InFlightBytesMax, and its caller waits
//     with it. These limits count the requests in all later states.
//   - A queued request is admitted: it counts towards these limits, and has a sequence number.
//     [requestList.reasonToWait] is the one function that decides whether it may be sent. It
//     returns the reason if not, and the error of a request that was never sent names that reason.
//   - A request in flight awaits the reply to its last attempt. If that attempt ends a moment
//     before the deadline, the request awaits the end of its context instead.
//   - A finished request has its outcome. It leaves the list at once, or just before its callback.
//
// A request can finish in any state: its context may end, or a late attempt may bring the result.
// It does not move when its state changes. Two cursors mark where the work continues:
//
//	sequence   7          8           9        10          11       none
//	state      finished   in flight   queued   in flight   queued   waiting
//	                                  ^        (unordered)          ^
//	                                  firstQueued                   firstWaiting
//
// A command may wait in two places before it enters the list. An actor must not wait for room, and
// a request takes about 480 bytes, too many for a long burst. So the commands of Ask wait in a
// compact backlog (backlog.go). With Options.OrderPerActor, a command that needs a newer version of
// the group waits before the backlog, so that other actors can pass it (versiongate.go).
//
// Under load, one element of the list can stand for many commands that share a request to the
// member (burst.go). It is replaced by ordinary requests as soon as anything but a result happens
// to one of them, so the rest of this comment holds for those commands, too.
//
// # When a command is sent, refused and timed out
//
// A refused command has no effect. "The pace" is the client's estimate of how fast the group
// finishes commands (pace.go). The load matrix (internal/suites/loadtest) judges these rules. They
// are frozen: a change must leave no row of the matrix worse, or be an option.
//
//	command             is sent                  is refused               times out
//	------------------  -----------------------  -----------------------  ------------------------
//	Propose, or any     at once                  never                    at its deadline
//	with NoPacing
//
//	ProposeAsync or     when the pace expects    when the pace expects    at its deadline
//	Ask, with a         its result in time; in   it to be late; when it
//	callback            an outage, as the only   is old in an overload
//	                    probe                    or an outage
//
//	the same, with the  also alone, against a    just before its          up to askGrace later,
//	default timeout,    prediction               deadline                 while results arrive
//	before an overload
//
//	Ask without a       when the backlog is      never                    at its deadline, if the
//	callback            short; before it could                            group is silent, and no
//	                    time out; at once in                              such command was held
//	                    Await                                             back or in the backlog
//	                                                                      at its last result
//
//	ProposeAsync        at once, with all        never                    at its deadline
//	without a callback  commands before it
//
// The command of an actor that has ended stays in its row of this table, but counts as a command
// without a callback while Close, Shutdown or Leave waits. Each command first needs room within
// InFlightMax, and the last column applies to that wait, too.
//
// # Who changes a request
//
// The client's mutex guards all lists and requests. Each change of a request's state is made by one
// method:
//
//	to         method                       goroutine
//	queued     [requestList.admit]          the caller, or the goroutine that has freed the room
//	in flight  [requestList.beginAttempt]   a caller or the worker, but never a member
//	queued     [clientWorker.retryOrFail]   the worker
//	finished   [requestList.finish]         a member with the result, a caller, or the worker
//
// The worker is one actor for each client (worker.go). It handles rejections and timeouts, chooses
// the member, and runs the callbacks. The mutex is released for each message to a member and for
// each callback, because both can run the application's code, and call the client again.
//
// # Invariants
//
//  1. A request finishes once, and no attempt is counted afterwards.
//  2. attemptsInDoubt counts the attempts that no member has rejected as not applied. It grows with
//     the mutex held, before the attempt leaves. A write fails with ErrNotApplied if it finishes
//     with a count of zero, and otherwise with ErrUnknown.
//  3. A command is in doubt while that count is above zero. It then keeps its session and its
//     sequence, so the group applies it at most once. Without a session, it is not sent again. An
//     unordered command that is not in doubt may get a new sequence, and then moves in the list.
//  4. Sequences grow along the list. Each attempt carries the lowest one in the list, and the group
//     drops a late attempt of any lower sequence.
//  5. Ordered commands leave in the order of the list: only firstQueued may be sent, and only one
//     goroutine sends them at a time. Each attempt names its predecessor, so the order also holds
//     if attempts are lost (order.go). The comment of package dispatch explains the leader's part.
//  6. The callbacks of admitted, ordered commands run in the order of the list, except for a
//     command whose context has ended (callbacks.go). Package reenter orders the callbacks of an
//     actor, even for commands that were never admitted.
//
// # Where to start
//
// This package does not import the raft actor. A member in the same actor system gets an attempt as
// a [request.Request], and any other member gets a message of raftpb (transmit.go, remote.go).
//
//   - A command from its call to its outcome: propose.go, list.go, send.go, request.go.
//   - Concurrent commands in one request: burst.go, burstreplies.go.
//   - Why a request waits: wait.go, with order.go, resultwindow.go, pace.go and shedding.go.
//   - Retries and failover: retry.go, attempt.go, late.go.
//   - Which member gets a request or serves a stream: package routing, which members.go connects.
//   - Commands that the group refuses for their version: versionrefusals.go.
//   - Timeouts that can be extended or lifted, and the end of a client: timeouts.go, close.go,
//     outage.go.
//   - The causes that an error names: advice.go, deletion.go.
//   - Concurrent queries in one request: sharedqueries.go.
//   - [Client.Applied]: applied.go, applied_failover.go; loops that share a subscription: taps.go.
//   - [Client.Subscribe]: subscribe.go.
//   - What raftactortest may do to a request: kit.go.
//
// # Known gaps
//
//   - The client calls the methods of a request's context with the mutex held. It also copies a
//     command then, if its header has changed since its admission. Other callers wait for that.
//   - A caller that waits for room holds a copy of its command, outside InFlightBytesMax.
//   - Only the first command of the backlog waits in the list for room. While callers of Propose
//     wait there too, each command of Ask waits behind all of them, and one with a callback may
//     time out.
//   - If the commands of other senders are queued for about a second, the client raises its number
//     of commands in flight so slowly that it refuses a part of a burst that would have finished in
//     time. The burst's last command may get ErrUnknown.
//   - If the leader's apply function is a little too slow for the load, commands with timeouts of
//     3 s or less can fail with ErrOverloaded while that member stays the leader. Transfer the
//     leadership.
//   - A closing client sends all its commands without a callback at once, which delays the calls of
//     other clients. So does a burst of such commands that exceeds InFlightMax and gets no result
//     in its first 200 ms, and a client with a Term after a pause of that length.
//   - Commands that are held back are lost if their process is killed, or closes in an outage.
//     Those of a client with a Term are also lost when that leadership ends.
//   - When the leader changes, commands that a follower has forwarded, or that have been in flight
//     for 100 ms, may be sent again. They take effect once, but have two entries in the log. The
//     pace does not measure them, so a burst that begins then and exceeds its timeout can end with
//     ErrUnknown instead of refusals.
//   - After an election, a client avoids its own member for three seconds. When it returns, it also
//     repeats the ordered commands that have waited for a second at the leader.
//   - Many commands in flight can evict their own session if their results are much larger than the
//     recent ones. The client continues in a new session, in order, but a command whose reply is
//     lost at that moment fails with ErrUnknown.
//   - If InFlightMax commands wait for an upgrade, further commands wait or fail, even if they need
//     no new version.
//   - A shared request of queries is admitted as a whole, so it can exceed InFlightMax, or a
//     member's PendingMax, by all but one of its queries.
//   - A client that is idle while the last group of its members' processes is deleted gets
//     ErrUnreachable instead of ErrDeleted, because the processes close their ports.
package client
