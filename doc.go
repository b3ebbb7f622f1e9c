// Package raftactor keeps a Go value identical in several processes, also if some of them fail.
//
// Write a state, a command, and a function that applies it:
//
//	type Bank struct{ Accounts map[string]int }
//	type Transfer struct{ From, To string; Amount int }
//
//	func transfer(b *Bank, t Transfer) (balance int, err error) { ... }
//
//	bank, err := raftactor.Open(system, "bank", raftactor.Options{Dir: "data"}, transfer)
//	balance, err := bank.Propose(ctx, Transfer{"ann", "bob", 30})
//	err = bank.Read(ctx, func(b *Bank) { fmt.Println(b.Accounts) })
//
// With Options.Founders, the same program runs as a group of several processes. Each change is
// acknowledged when a majority of them has it on disk.
//
// A [Map] keeps a large state, and a [Query] reads or watches a part of it. A command that embeds
// [Meta] has its index and the leader's time, and an [Alarmer] asks for a command at a time.
//
// This package uses package raft ("example.com/raftactor/actor"), which runs the members of a group
// as actors of Proto.Actor, with your own machine, store and transport.
package raftactor
