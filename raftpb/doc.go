// Package raftpb defines the messages between users and raft actors, and documents their fields.
// Start at [Propose], [Query] and [Subscribe].
//
// Programs need not import it: package raft ("example.com/raftactor/actor") declares an alias for
// each name. The source is actor/raft.proto, which other .proto files import under that path.
package raftpb
