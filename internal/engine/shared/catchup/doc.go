// Package catchup decides whether a member is up to date.
//
// A member is ready when its machine has reached the leader's commit index. Heartbeats do not show
// that index, because they carry none beyond the follower's log. The member learns it by a
// linearizable read, which leaders of older releases answer, too.
package catchup
