//go:build linux

package main

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"

	"example.com/raftactor/internal/suites/powertest/ledger"
	"example.com/raftactor/persist"
)

const repairing ledger.Operation = "wal repair"

func corruptOne(p *program) {
	stopTrio(p)
	corrupt(dirOf(3), commandsBeforeSnapshot+1)
}

func repair(p *program) { p.perform(repairing, repairStore) }

// verifyRepair checks that the repaired store has its marker and its former log, and that its
// members get their data again. Without the marker, they could bootstrap empty groups.
func verifyRepair(p *program) {
	if !p.hasFinished(repairing) {
		check(repairStore())
	}
	must(os.Stat(filepath.Join(dirOf(3), persist.RepairedFile)))
	if len(must(filepath.Glob(dirOf(3)+"/old-*/*.wal"))) == 0 {
		fatalf("the former log of %s is gone", dirOf(3))
	}
	verifyTwoGroups(p, founders()...)
}

func repairStore() error { return ctl("wal", "repair", dirOf(3), "--yes") }

// corrupt durably overwrites the first record that contains the nth command of a group.
func corrupt(dir string, n int) {
	var file string
	var offset int64
	check(persist.Salvage(dir, func() {}, func(r *persist.RecordInfo) error {
		if file == "" && bytes.Contains(r.Entry.Data, []byte(ledger.Command(n))) {
			file, offset = r.File, r.Offset
		}
		return nil
	}))
	if file == "" {
		fatalf("the log of %s lacks command %d", dir, n)
	}
	log := must(os.OpenFile(filepath.Join(dir, file), os.O_WRONLY, 0))
	must(log.WriteAt([]byte("corrupted"), offset))
	check(errors.Join(log.Sync(), log.Close()))
}
