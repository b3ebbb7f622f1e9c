// Package looptest tests raft actors through their messages. Most tests run a whole group in one
// goroutine, with the fixture of package actortest, so equal seeds give equal runs.
//
// A behaviour of the actor usually spans several of its packages, so these tests stand together.
// Tests that need unexported names stand beside their code.
package looptest
