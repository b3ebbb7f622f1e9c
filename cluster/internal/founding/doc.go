// Package founding decides which bootstrap of the cluster's group a process follows.
//
// In each round, the [Chooser] asks the process's contacts for their status (answers.go), and makes
// a [Decision] (decision.go). The provider acts on it: it asks for a lease, reports a problem, or
// replaces its member by an empty one.
package founding
