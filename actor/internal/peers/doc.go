// Package peers sends a member's messages to the other members.
//
// The [AddressBook] records where each peer runs, and whether it is reachable. The [Outbox]
// collects the messages of a turn (one pass of the raft actor's loop) in one envelope for each
// peer. [Syncs] holds a vote or an acknowledgement back until the writes that it confirms are
// durable.
//
// Under light load, most of the CPU time goes into waking goroutines. A completed sync therefore
// does not wake the raft actor if the store's goroutine can send the acknowledgements (relay.go).
package peers
