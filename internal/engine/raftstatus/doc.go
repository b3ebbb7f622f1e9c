// Package raftstatus answers the common questions about the status of a member. [FaultOf] is the
// one rule for the members that work. A [Ranking] orders them by it, and shows what their group is
// without one.
//
// # Where to start
//
// A path that begins with a slash starts at the root of the repository.
//
//   - Readiness: status.go (IsReady), /internal/engine/shared/catchup/tracker.go, /actor/health.go,
//     /internal/member/life.go.
//   - How many voters a group may lose: voters.go, lack.go.
//   - The choice of a member: ranking.go.
package raftstatus
