package main

// An edit replaces a text in a file below GOROOT/src. In the replacement, @ stands for that text.
// No edit adds a line, so that stack traces keep their line numbers.
type edit struct {
	file, text, replacement string
	// isRepeated allows the text to occur more than once.
	isRepeated bool
}

func once(file, text, replacement string) edit { return edit{file, text, replacement, false} }

func each(file, text, replacement string) edit { return edit{file, text, replacement, true} }

// release is the release of Go that the edits fit, in all its patch versions.
const release = "go1.27"

// inFastMaps edits the specialized code for maps whose keys are words or strings. That code must
// hash with HashKey too, because the general code moves its keys when a map grows.
func inFastMaps(file string) edit {
	return each("internal/runtime/maps/"+file, "if memHashAESImplemented && UseAeshash {",
		"if k := key; true { hash = HashKey(typ, abi.NoEscape(unsafe.Pointer(&k)), m.seed) } "+
			"else @")
}

// edits make the standard library call the code in _runtime.
var edits = []edit{
	// The goroutines of a bubble take turns.
	once("runtime/synctest.go", "\tgp.bubble = bubble\n\tdefer func() {",
		"\tgp.bubble = bubble; replayBegin(gp)\n\tdefer func() { replayEnd(); replay.bubble = nil"),
	once("runtime/panic.go", "func startpanic_m() bool {", "@ replayEnd()"),
	once("runtime/proc.go", "func runqput(pp *p, gp *g, next bool) {",
		"@ if replayHold(gp) { return }"),
	once("runtime/proc.go", "func schedule() {", "@ replaySchedule()"),
	once("runtime/proc.go", "func mexit(osStack bool) {", "@ replaySchedule()"), // LockOSThread
	once("runtime/proc.go", "func Gosched() {",
		"@ if getg().bubble != nil { mcall(replayYield); return }"),
	once("runtime/coro.go", "setGNoWB(&mp.curg, gnext)", "@; replaySwitch(gnext)"),

	// Waits inside the runtime must not end a turn, because their number and duration depend on other
	// threads. For example, signal.Notify and signal.Stop wait for the thread that receives signals.
	once("runtime/signal_unix.go", "func sigenable(sig uint32) {",
		"@ defer replayJoin(replayLeave())"),
	once("runtime/signal_unix.go", "func sigdisable(sig uint32) {",
		"@ defer replayJoin(replayLeave())"),
	each("runtime/mgc.go", "\tGosched()", "\tmcall(gosched_m)"),
	each("runtime/sigqueue.go", "\tGosched()", "\tmcall(gosched_m)"),

	// A mutex uses the fake time to decide whether a waiting goroutine is starving.
	once("runtime/sema.go", "func internal_sync_nanotime() int64 {",
		"@ if bubble := getg().bubble; bubble != nil { return bubble.now }"),

	// The program must not notice when the garbage collector runs. These edits therefore keep
	// cleanups and finalizers from running, sync.Pools from being cleared, and weak pointers from
	// becoming nil.
	once("runtime/proc.go", "if gcCleanups.needsWake() {", "if false {"),
	once("runtime/proc.go", "if fingStatus.Load()&(fingWait|fingWake) == fingWait|fingWake {",
		"if false {"),
	once("runtime/mgc.go", "if poolcleanup != nil {", "if false {"),
	once("runtime/mheap.go", "_registerWeakPointer(p unsafe.Pointer) unsafe.Pointer {",
		"@ replayKept = append(replayKept, p)"),

	// The seed determines all random numbers. A new thread does not draw from the seeded sequences.
	once("runtime/rand.go", "globalRand.state.Init(*seed)", "clear(seed[:]); @"),
	once("runtime/rand.go", "func rand() uint64 {", "@ return replayRand(replayForProgram)"),
	once("runtime/rand.go", "func maps_rand() uint64 {", "@ return replayRand(replayForMaps)"),
	once("runtime/rand.go", "func mrandinit(mp *m) {", "@ rand := bootstrapRand"),
	once("runtime/select.go", "cheaprandn(uint32(norder + 1))",
		"replayRand(replayForWaits) % uint64(norder+1)"),
	once("runtime/time.go", "t.rand = cheaprand()", "t.rand = uint32(replayRand(replayForWaits))"),
	once("crypto/internal/sysrand/rand.go", "import (", `@ "math/rand/v2"`),
	once("crypto/internal/sysrand/rand.go", "func Read(b []byte) {",
		"@ for i := range b { b[i] = byte(rand.Uint32()) }; return"),

	// A select locks its channels in the order of their creation, and not of their addresses.
	once("runtime/chan.go", "lock mutex\n}", "lock mutex; number uintptr\n}"),
	once("runtime/chan.go", "c.dataqsiz = uint(size)",
		"@; replay.channels++; c.number = replay.channels"),
	once("runtime/select.go", "func (c *hchan) sortkey() uintptr {", "@ return c.number"),

	// The iteration order of a map does not depend on addresses.
	once("runtime/rand.go", "import (", `@ "internal/runtime/maps"`),
	once("runtime/rand.go", "func randinit() {", "@ maps.HashKey = replayHashKey"),
	once("runtime/alg.go", "func typehash(t *_type, p unsafe.Pointer, h uintptr) uintptr {\n\tif ",
		"func typehash(t *_type, p unsafe.Pointer, h uintptr) uintptr {\n"+
			"\tif replayIsPointer(t) { return replayHashPointer(p, h) }; if !t.Pointers() && "),
	once("internal/runtime/maps/runtime.go", "func rand() uint64",
		"@; var HashKey func(*abi.MapType, unsafe.Pointer, uintptr) uintptr"),
	each("internal/runtime/maps/map.go", "typ.Hasher(", "HashKey(typ, "),
	each("internal/runtime/maps/table.go", "typ.Hasher(", "HashKey(typ, "),
	each("internal/runtime/maps/runtime.go", "typ.Hasher(", "HashKey(typ, "),
	inFastMaps("runtime_fast32.go"),
	inFastMaps("runtime_fast64.go"),
	inFastMaps("runtime_faststr.go"),
}
