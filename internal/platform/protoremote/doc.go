// Package protoremote corrects the faults that Proto.Actor's remoting has between real hosts. It
// uses only the public options of Proto.Actor and gRPC.
//
// [Mend] fixes the reconnects, and changes nothing that a program can rely on, so the library
// applies it to each configuration that it gets. [Prepare] also sets limits and timeouts, so a
// program has to call it explicitly.
//
//	prepare.go   the two functions, and the limits
//	streams.go   one reconnect for each loss, and no leaked connections
//	targets.go   messages to a different spelling of the system's address
//
// # Known gaps
//
//   - Remoting's writer for an address reports a lost connection after five failed attempts to
//     connect, even if a newer writer has connected meanwhile. That costs one reconnect.
//   - While TCP waits for an acknowledgement, only Linux notices a lost host after silenceMax. On a
//     connection through a proxy, the loss is noticed only at the next ping. That may also apply to
//     a connection from the program's own dialer.
//   - An actor system may not reconnect to a peer until the next lost connection. That happens if
//     two systems share a configuration, and the first system's writer panics just as the second
//     system's writer fails to connect to the same peer.
//   - The connection of a failed attempt is closed after retryWait, so an interceptor of the
//     program that pauses for longer cannot retry on it. Remoting's own retries follow.
package protoremote
