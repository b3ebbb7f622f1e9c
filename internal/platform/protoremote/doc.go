// Package protoremote corrects the faults that Proto.Actor's remoting has between real hosts. It
// uses only the public options of Proto.Actor and gRPC.
//
// [Mend] changes nothing that a program can rely on, so the library applies it to each
// configuration that it gets. [Prepare] also sets limits, so a program has to ask for it.
//
//	prepare.go   the two functions, and the limits
//	streams.go   one reconnect for each loss, and no leaked connections
//	targets.go   messages to a different spelling of the system's address
//
// # Known gaps
//
//   - A writer that has failed to connect five times reports a loss by itself, even if a newer
//     writer has connected meanwhile. That costs one reconnect.
//   - While a message awaits its acknowledgement, only Linux notices a lost host after silenceMax.
//     A connection through a proxy needs the next ping, and so may a connection from the program's
//     own dialer.
//   - If systems share a configuration, and the writer of one system panics just as the writer of
//     another system fails to connect to the same peer, the first system does not connect again
//     until the next loss.
//   - A failed attempt closes its connection, so an interceptor of the program cannot retry on it.
//     Remoting's own retries follow.
package protoremote
