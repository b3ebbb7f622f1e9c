package keeper

// EmptySessions is the header of a snapshot whose group has never had a session. The state of the
// machine follows it. Package internal/engine/session defines the format, and tests this constant.
const EmptySessions = "raftsta\x01" + "\x00\x00\x00\x00\x00\x00\x00\x05" + "\x00\x00\x00\x00\x00"
