// Package simfs is an in-memory file system that simulates crashes. A test runs a workload on it,
// stops at any operation, and asks for the states that a killed process or a power loss may leave.
// Each state is an image: a new file system, on which the test can run recovery at once. The
// simulation is deterministic. Images share their unchanged data, so creating one costs
// microseconds.
//
//	disk := simfs.New()
//	disk.OnOperation(func(op simfs.Op) {
//		for image := range disk.CrashStates(1000, rng) {
//			recoverAndCheck(t, image) // on failure, print op and image.Origin()
//		}
//	})
//	workload(disk) // takes a vfs.FS
//
// # Durability
//
// Reads see the page cache. Only durable content is certain to survive a power loss:
//
//   - The content of a file and its length are durable after File.Sync.
//   - Names are durable after SyncDir of their directory. Without it, a new file may be lost even
//     if it was synced. A Rename to another directory is durable after a SyncDir of either.
//   - New directories are durable at once.
//
// # Crashes
//
// [FS.Kill] simulates the end of the process: the page cache survives, and nothing more becomes
// durable. Handles, locks, hooks and faults are gone. [FS.KillDuring] ends the process in the
// middle of a write, and [Cuts] returns the lengths of partial writes that are worth trying.
//
// After a power loss, BootID changes, and each change that was not durable may be lost,
// independently of the others:
//
//   - A sector of 512 bytes becomes [Old], [Written] by any write since the last sync, [Newest],
//     [Zeros], [Garbage], or [Flipped] in one bit. [FS.SetOutcomes] restricts these outcomes, which
//     reduces the number of states.
//   - A file gets its durable length or any later one. If a truncation is lost, the truncated data
//     reappears, and the writes that followed the truncation there are lost. A truncation alone
//     tears no sector.
//   - Each operation on a directory is atomic: it survives or is lost as a whole. It survives only
//     if the earlier operations on the same name do.
//
// [FS.CrashOutcomes] computes all these combinations. It merges outcomes with the same content, so
// [CrashOutcomes.Count] counts distinct states, and [CrashOutcomes.State] creates a state from its
// number. [CrashOutcomes.States] and [FS.CrashStates] yield all states, or a random sample if there
// are too many. [FS.PowerLoss] creates one state that the test chooses:
//
//	image := disk.PowerLoss(simfs.CrashPoint{})                  // loses all that it can
//	image := disk.PowerLoss(simfs.Everything(simfs.Newest))  // loses nothing
//	image := disk.PowerLoss(simfs.Everything(simfs.Garbage)) // every unsynced sector is garbage
//
// Images are independent of each other and of their source, and may be used on several goroutines.
// To simulate a crash during recovery, crash an image.
//
// # Faults
//
// [FS.Inject] fails operations, for instance with [FailNth]:
//
//	disk.Inject(simfs.FailNth(simfs.Sync, 3, simfs.Fault{Err: syscall.EIO}))
//
// A failed write may have written part of its data. A failed sync makes nothing durable, but marks
// the pages as clean. Reads still see these pages until the next crash, and a later successful sync
// skips them, unless they were written again. A failed SyncDir does the same to the operations on
// its directory. A file's length, however, becomes durable with the next sync that has anything to
// write. A sync with [Fault].FalseSuccess returns nil and has no effect.
//
// [FS.SetLimit] fills the disk. [FS.Flip] and [FS.Zero] damage a file, in the page cache and on the
// disk.
//
// # Open files
//
// The rules of Windows apply, so that each test also shows that the store obeys them. These
// operations fail with [ErrInUse], unless [FS.UseUnixRules] was called:
//
//   - renaming or removing a file that is locked, or open for writing
//   - replacing an open file
//   - giving a file the name of a removed file that is still open
//
// # Limitations
//
// Directories cannot be renamed or removed, and there are no links. Dirty data is tracked by
// sector, and not by page: a sector that a failed sync has marked as clean stays clean even if its
// neighbor is written. That is harsher than most real systems.
package simfs
