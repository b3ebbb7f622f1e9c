//go:build linux

package main

import (
	"path/filepath"
	"time"

	"example.com/raftactor/internal/resources/rescue"
	"example.com/raftactor/internal/suites/powertest/ledger"
)

const (
	backingUp ledger.Operation = "backup"
	restoring ledger.Operation = "restore"

	backupDir   = mountPoint + "/backups"
	restoredDir = mountPoint + "/restored"
)

// twoGroups lets a cut fall between the groups of a command with --all.
var twoGroups = []string{"a", "b"}

func backUpOnce(p *program) {
	s := lone(dirOf(1))
	for _, group := range twoGroups {
		p.propose(open(group, s)[0], 3)
	}
	p.perform(backingUp, backUp)
}

// backUpTwice lets the second backup delete the first.
func backUpTwice(p *program) {
	backUpOnce(p)
	time.Sleep(time.Second) // the name of a backup is its time in seconds
	p.perform(backingUp, backUp)
}

// verifyBackups checks that a backup is left, and that no incomplete one has its final name.
func verifyBackups(p *program) {
	if p.hasFinished(backingUp) && len(backups()) == 0 {
		fatalf("no backup is left")
	}
	for _, backup := range backups() {
		check(ctl("verify", backup))
	}
}

func restore(p *program) { p.perform(restoring, restoreBackup) }

func verifyRestore(p *program) {
	if !p.hasFinished(restoring) {
		repeatInto(restoredDir, restoreBackup)
	}
	verifyTwoGroups(p, lone(restoredDir))
}

// repeatInto repeats a command that creates a store. The command may reject a store that was
// complete just before the cut.
func repeatInto(dir string, command func() error) {
	if err := command(); !rescue.HasStore(dir) {
		check(err)
	}
}

func verifyTwoGroups(p *program, servers ...server) {
	for _, group := range twoGroups {
		p.verify(open(group, servers...))
	}
}

func backUp() error {
	return ctl("backup", "--all", backupDir, "--keep", "1",
		"--at", addressOf(1), "--insecure", "--timeout", "1m")
}

func restoreBackup() error {
	if len(backups()) != 1 {
		fatalf("got the backups %v, want one", backups())
	}
	return ctl("restore", "--all", backups()[0], restoredDir)
}

// backups returns the directories that have the name of a complete backup.
func backups() []string { return must(filepath.Glob(backupDir + "/*Z")) }
