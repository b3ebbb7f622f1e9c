// Command raftctl is for operators. It administers running groups, prints their states and
// commands, inspects and repairs the directory of a store, and bootstraps a group again after the
// loss of its quorum. It also creates certificates.
//
// # JSON output
//
// With --json, the commands print these lines:
//
//   - status: the status of each member that replies, including "verdict".
//   - status --all: {"groups":2,"verdict":{...}}, and then
//     {"group":"a","verdict":{...},"members":[...]} for each group.
//   - events: {"member":1,"event":{...}} for each event.
//   - log: {"index":7,"time":"2027-01-04T09:11:02.318Z","command":{...},"result":490} for each
//     command. A refused command has the text "error" instead of "result", and a command without a
//     known result has neither. Data that is not JSON is in "commandBase64" or "resultBase64". The
//     last commands in a directory may have "unconfirmed":true. "version" is the group's version at
//     the command, unless it is zero.
//   - members list: {"id":1,"address":"db1:7001","voter":true,"leader":true} for each member.
//   - snapshot, and backup to a file: {"member":1,"index":42}. With --all, each group has a line
//     that also contains "group".
//
// A status has protobuf's JSON form: commit_index is commitIndex, 64-bit numbers are strings, and
// fields that are zero are left out. A verdict has the fields works, level, title, reason and
// problems, and notes if there are any.
//
// The commands for grains print one line for each row:
//
//   - A grain has the fields kind, identity, stateBytes and problem. Outside of lists, it also has
//     stored in base64, and state if that is JSON.
//   - A message has the fields id, kind, identity, type, text, due, reminder, periodMs, failures,
//     cause and runningMs.
//   - The end of a page has the field after.
//
// # Lists of grains
//
// A list ends after 100 rows, and prints the position to pass as --after for the next page.
// "--limit 0" prints all rows. If a partition does not answer, the list is incomplete, and the exit
// code is 1. Put "--" before an identity that begins with a hyphen.
//
// "grains broken" lists the grains that hang, and a sample from each partition of the grains that a
// call has failed to activate in the last minute. "grains messages" lists a message from another
// partition only once it has arrived.
//
// # Certificates
//
// A member's certificate from "raftctl certs" is valid for its host, and also for localhost.
package main

import (
	"os"
	"runtime/debug"

	"example.com/raftactor/internal/raftctl"
)

// showBytesMax is a soft limit on the memory of show, which often runs in a member's container. The
// garbage of a fast download would otherwise double what the command needs.
const showBytesMax = 70 << 20

func main() {
	if len(os.Args) > 1 && os.Args[1] == "show" {
		debug.SetMemoryLimit(min(debug.SetMemoryLimit(-1), showBytesMax))
	}
	os.Exit(raftctl.Run(raftctl.NewSystem, os.Args[1:], os.Stdout, os.Stderr))
}
