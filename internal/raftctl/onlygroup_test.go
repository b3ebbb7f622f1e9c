package raftctl

import (
	"context"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"example.com/raftactor"
)

func TestCommandsThatChangeNothingInferTheOnlyGroup(t *testing.T) {
	simulate(t, func(t *testing.T) {
		system, o := newSystem(), raftactor.Options{Address: freeAddress(t), Insecure: true}
		o.Founders, o.InMemory = "1="+o.Address, true
		open := func(name string) {
			v, err := raftactor.Open(system, name, o, add)
			must(t, err)
			t.Cleanup(func() { _ = v.Close(context.Background()) })
			propose(t, v, "a")
		}
		at := []string{"--at", o.Address, "--insecure"}
		commands := map[string][]string{
			"releases of raftactor": {"status"},
			`"leader":true`:         {"members", "list", "--json"},
			"member 1":              {"events"},
			"has all commands":      {"backup", filepath.Join(t.TempDir(), "backup")},
		}
		for _, command := range commands {
			timed(t, exitFailed, o.Address, slices.Concat(command, at)...)
		}
		open("first")
		for want, command := range commands {
			timed(t, exitOK, want, slices.Concat(command, at)...)
		}
		for _, command := range [][]string{
			{"snapshot"}, {"transfer", "1"}, {"members", "remove", "1"}, {"groups", "delete"},
		} {
			timed(t, exitUsage, "missing flags: --group", slices.Concat(command, at)...)
		}
		open("second")
		for _, command := range commands {
			timed(t, exitUsage, "2 groups: first, second", slices.Concat(command, at)...)
		}
	})
}

func TestStatusWaitsForTheOnlyGroup(t *testing.T) {
	simulate(t, func(t *testing.T) {
		o := raftactor.Options{Address: freeAddress(t)}
		wait := []string{"status", "--wait", "--at", o.Address, "--insecure"}
		timed(t, exitFailed, o.Address, wait...)
		code := make(chan int)
		go func() {
			got, _, _ := ctl(wait...)
			code <- got
		}()
		time.Sleep(3 * time.Second)
		foundList(t, o)
		if got := <-code; got != exitOK {
			t.Errorf("got code %d, want %d", got, exitOK)
		}
	})
}
