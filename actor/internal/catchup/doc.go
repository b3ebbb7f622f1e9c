// Package catchup decides whether a member is up to date.
//
// A member has caught up when its state machine has reached the leader's commit index. A heartbeat
// is no proof of that index: its Commit field never exceeds the follower's log, and its sender may
// have been deposed. The member therefore requests a read index, as for a linearizable read.
package catchup
