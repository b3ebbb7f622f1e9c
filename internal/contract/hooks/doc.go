// Package hooks declares the optional interfaces that a raft actor uses if a state machine, a store
// or a transport implements them.
//
// The public interfaces are small and frozen, so that users can implement them. The library's own
// implementations can do more. This package declares a contract for each of them, which the
// implementation asserts at compile time:
//
//	part            contract                         implemented by
//	state machine   [Machine], through a [Provider]  internal/value; partitions of durable grains
//	store           [SharedStorage], [MemoryStorage] persist; internal/memory
//	link            [Network], [Link], [Receiver]    remote; the raft actor is the Receiver
//	other links     [Advertiser]                     remote/remoting, which does not import it
//	test kit        [Kit]                            internal/harness/fatetest
//
// Package keeper has the contract with the layer above a raft actor. Package resources uses a store
// on disk by its type, *persist.Store.
//
// A member checks for each contract once, when it starts, and keeps the result in a field that may
// be nil.
//
// A user's wrapper, such as one that measures the store, has only the public methods. The other
// methods stay available if the wrapper has a method Unwrap, which [As] follows. Otherwise [Hides]
// detects the wrapped value, and the member logs a [Loss].
package hooks
