// Package value is the machinery of raftactor.Value.
//
// Go compiles generic code again for each set of types, in the build of the user's program. So this
// package has no type parameters. States, commands, arguments and results pass through it as
// pointers in an any, and a [Program] makes and applies them. The root package adds the types.
//
//	Value ─┬─ Proposer      commands, through the group or through a leader's fence
//	       ├─ source        reads, queries and subscriptions
//	       │   ├─ local     from the Machine of the member in this process
//	       │   └─ remote    from the Machine of another process, through a reader
//	       └─ reader        copies of the state, which a replica keeps up to date for Watch
package value
