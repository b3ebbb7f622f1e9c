// Package actortest has what the tests of the raft actor, the client and package raft share.
//
// A [Fixture] runs a group in the test's goroutine, with a manual clock, a [Network] and a [Store]
// for each member. Equal seeds give equal runs. A [RealGroup] has real goroutines and real time,
// for what only they show.
//
// The tests of the packages raft and client use private names, so this package can import
// neither. Their TestMain calls testmain.Run, which hands it the code under test.
package actortest
