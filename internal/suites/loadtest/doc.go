// Package loadtest measures what callers lose under each of a fixed list of loads. It has only
// tests, which run three members and their real clients in fake time.
//
//	go test ./internal/suites/loadtest -v -all               # prints the whole table
//	go test ./internal/suites/loadtest -v -run 'Matrix/^ask,lasting'
//
// A row names the call, the load, the senders, the cost of commands, the round trip, and an event
// that begins after two seconds. A light load follows, to show when commands succeed again.
// Meanwhile a bystander reads and writes twice a second. The table has these columns:
//
//	succeeded, refused, unknown   the outcomes that the load's callers have got
//	applied                       the commands without a callback that the group has applied
//	bystander                     the bystander's calls that have failed
//	recovery                      seconds from the end of the cause to the last failed call
//
// The cause ends with the load, the event, and the last command without a callback.
//
// A rule of the pacing that cures one load can harm another, so the whole matrix judges each
// change. The aims are, in this order: no lost command without a callback, no lasting failure, no
// harm to bystanders, few unknown outcomes, and many successes.
//
// testdata/0.8.txt is the table of release 0.8. The printed table marks each row that is over 5 %
// worse. To record a new row, copy this package into a checkout of that release.
package loadtest
