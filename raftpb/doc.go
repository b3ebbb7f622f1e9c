// Package raftpb has the messages between users and raft actors, with their fields. Start at
// [Propose], [Query] and [Subscribe].
//
// Programs need not import it: package raft ("example.com/raftactor/actor") has each name, too.
// The source is actor/raft.proto, which other .proto files import under that path.
package raftpb
