// Package belonging finds out whether a member belongs to its group.
//
// The node changes the group's configuration. This package reports the cases in which a running
// member is not, or not yet, a part of that group, and keeps the member from serving an outdated
// state.
//
// # Terms
//
//   - Founding is the bootstrap of a new group, and the founders are the initial members.
//   - An incarnation identifies one generation of a member's storage.
//   - A recovery or a restore creates a new group, which supersedes the old group, its predecessor.
//   - The keeper (Member.Keeper) manages the member's life cycle, such as joining and leaving. A
//     member that raft.Spawn has started has no keeper.
//
// # Known gaps
//
//   - If two peers conflict with this member, GROUP_CONFLICT can keep naming the peer that agrees
//     again, until the other conflict ends or is reported again (at most once a minute).
package belonging
