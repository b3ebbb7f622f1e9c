// Package faulttest tests a cluster of real processes under load, while they are killed, paused,
// cut off and replaced. Its grains write to a database in the test's process, which checks that no
// stale copy writes, that no token goes back, and that no request runs twice.
//
//	go test ./internal/faulttest -rounds 200 -seed 7 -timeout 0 -v
package faulttest
