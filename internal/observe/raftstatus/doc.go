// Package raftstatus answers the common questions about the status of a member. [FaultOf] is the
// single rule that decides whether a member works. A [Ranking] orders the members by their faults,
// and shows what the group would lack without one of them.
//
// # Where to start
//
// A path that begins with a slash starts at the root of the repository.
//
//   - Readiness: status.go (IsReady), /actor/internal/catchup/tracker.go, /actor/health.go,
//     /internal/member/life.go.
//   - How many voters a group may lose: voters.go, lack.go.
//   - The choice of a member: ranking.go.
package raftstatus
