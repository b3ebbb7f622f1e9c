// Package voters changes the members of the cluster's group.
//
// The leader's [Manager] removes the members of processes that are gone (removal.go). It also moves
// votes, so that the group keeps its quorum if any one zone is lost (zones.go).
package voters
