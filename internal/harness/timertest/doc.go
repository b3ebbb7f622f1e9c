// Package timertest limits random tests by time instead of by an amount of work, so that they take
// equally long on an idle and on a busy machine.
//
// A test takes its seeds from [Rounds]:
//
//	for n := range timertest.Rounds(t, 10) {
//		simulate(t, uint64(n+1))
//	}
//
// It runs for a few seconds, or for as long as the flag -for specifies:
//
//	go test ./node -run TestRandomFaults -for 1h -timeout 0
package timertest
