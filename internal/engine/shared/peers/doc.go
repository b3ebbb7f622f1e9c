// Package peers sends a member's messages to the other members.
//
// The [AddressBook] records where each peer runs, and whether it is reachable. The [Outbox]
// collects the messages of a turn in one envelope for each peer. [Syncs] holds a message back until
// the writes that it promises are durable.
//
// With few proposals, most of the CPU time goes into waking goroutines. The end of a sync therefore
// gets no turn if the store's goroutine can send the acknowledgements (relay.go).
package peers
