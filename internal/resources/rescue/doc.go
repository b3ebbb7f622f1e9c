// Package rescue creates a group again from what is left of it: [Recover] from the newest log of
// its survivors, a [Salvage] from the intact parts of damaged stores, and [Restore] from a backup.
//
// It works on the directories of stopped processes. It prints nothing: raftctl describes a change,
// and asks for confirmation.
package rescue
