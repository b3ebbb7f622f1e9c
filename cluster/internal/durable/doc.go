// Package durable runs grains whose state, replies, reminders and messages are committed together.
//
// Each grain belongs to a partition, which is a raft group. The group's state machine is a
// [store.Table], which runs no code of grains, so a change of that code changes no command in the
// log. The grains run in the group's leader, in its [partitionLeader]:
//
//	caller ──call──▶ leader ──turn──▶ grain
//	   ▲              │ ◀──────────────┘ state, response, Tell, Remind
//	   │              ▼
//	   └───reply─── batch of rows, committed ──mail──▶ leader of another partition
//
// Each message of a grain is a turn. At its end, the leader writes all its effects into one batch.
// No reply leaves, and no message or reminder begins its turn, before its batch is committed. The
// next call or message of the grain sees the new state at once, so that a busy grain does not wait
// for the disk. A reminder does wait, which makes its turn the place for calls to the outside.
//
// After any error, the leader ends with all its grains, and the next one begins from the table.
// That is the only path of recovery. A planned end first lets the running turns commit
// (handover.go).
//
// A leader begins with an entry in the log, whose index is its epoch. The table ignores the batches
// of earlier epochs. A batch without rows, whose turns have only read, is confirmed by a
// linearizable read of the epoch.
//
// Callers repeat a request until it is answered, so the leader has to recognize repetitions.
// calls.go does that for calls, and mail.go for the messages between partitions. All times are
// those of the group's commands, which one wrong clock cannot move.
//
// A [Service] has the leaders of a process, and makes its calls. It does not decide which processes
// have a partition: see package copies.
package durable
