// Package inspect implements the commands show and log of raftctl. Both read running members or a
// member's directory, and show also reads a backup.
//
// They print data without the program's types. They query and subscribe, which a client may do,
// too. They check the rights of a backup themselves, so that raftctl has one rule for all data of a
// value. That check is no guard against a program.
package inspect
