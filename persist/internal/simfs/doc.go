// Package simfs is a file system in memory that crashes. A test runs a workload on it, stops it at
// any operation, and asks for what a killed process or a power loss may leave. Each answer is
// another file system, on which recovery runs at once. It is deterministic, and images share what
// they have in common, so that a state costs microseconds.
//
//	disk := simfs.New()
//	disk.OnOperation(func(op simfs.Op) {
//		for image := range disk.CrashStates(1000, rng) {
//			recoverAndCheck(t, image) // on failure, say op and image.Origin()
//		}
//	})
//	workload(disk) // takes a vfs.FS
//
// # Durability
//
// Reads see the page cache. The disk has the durable content:
//
//   - The content of a file and its length are durable after File.Sync.
//   - Names are durable after SyncDir of their directory. Without it, a new file may be lost even
//     if it was synced. A Rename to another directory is durable after a SyncDir of either.
//   - New directories are durable at once.
//
// # Crashes
//
// [FS.Kill] ends the process: the page cache stays, and nothing more becomes durable. Handles,
// locks, hooks and faults are gone. [FS.KillDuring] ends it in the middle of a write, and [Cuts]
// returns the lengths that are worth trying.
//
// A power loss ends the machine: BootID changes, and each part that was not durable is lost or not,
// independently of the others:
//
//   - A sector of 512 bytes becomes [Old], [Written] by any write since, [Newest], [Zeros],
//     [Garbage], or [Flipped] in one bit. [FS.SetOutcomes] allows fewer, and so fewer states.
//   - A length becomes the durable one or any later one. If a truncation is lost, the truncated
//     data is there, and later writes after it are not. A truncation alone tears no sector.
//   - Each operation on a directory is atomic, and lost or not. It depends on the earlier ones with
//     the same name.
//
// [FS.CrashOutcomes] works all that out. Outcomes with the same content are one, so
// [CrashOutcomes.Count] counts states that differ, and [CrashOutcomes.State] makes one by its
// number. [CrashOutcomes.States] and [FS.CrashStates] go through all of them, or draw some when
// there are too many. [FS.PowerLoss] makes one that a test chooses:
//
//	image := disk.PowerLoss(simfs.CrashPoint{})                  // all is lost that can be
//	image := disk.PowerLoss(simfs.Everything(simfs.Newest))  // nothing is
//	image := disk.PowerLoss(simfs.Everything(simfs.Garbage)) // every unsynced sector is garbage
//
// Images are independent of each other and of where they come from, and may be used on several
// goroutines. To crash during recovery, crash an image.
//
// # Faults
//
// [FS.Inject] fails operations, for instance with [FailNth]:
//
//	disk.Inject(simfs.FailNth(simfs.Sync, 3, simfs.Fault{Err: syscall.EIO}))
//
// A write that fails may have written a part. A sync that fails makes nothing durable and marks the
// pages as clean: reads see them until the next crash, and a later sync that succeeds passes them
// over, unless they were written again. So does a SyncDir that fails. The length is durable again
// with the next sync that has anything to write. A sync that lies makes nothing durable and says
// nothing, as if it had not been called.
//
// [FS.SetLimit] fills the disk. [FS.Flip] and [FS.Zero] damage a file, in the page cache and on the
// disk.
//
// # Open files
//
// The rules of Windows apply, so that each test also shows that the store keeps to them. These
// operations fail with [ErrInUse], unless [FS.UseUnixRules] was called:
//
//   - renaming or removing a file that is locked, or open for writing
//   - replacing an open file
//   - giving a file the name of a removed file that is still open
//
// # What it does not do
//
// Only files are renamed and removed, and there are no links. Writes do not carry over a page what
// they do not touch: a sector that a failed sync has marked as clean stays so when its neighbour is
// written, which is worse than what most systems do.
package simfs
