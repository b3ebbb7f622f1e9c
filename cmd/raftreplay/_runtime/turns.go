package runtime

// The goroutines of a synctest bubble run one at a time, in turns. The other runnable goroutines
// wait in a list that the scheduler does not see. A turn ends only when its goroutine blocks,
// yields or exits. Preemption, system calls and garbage collection still happen, but cannot change
// the order. The process has only one P, so these variables need no lock.
var replay struct {
	// bubble is the running bubble, or nil. bubbles counts the bubbles that have begun.
	bubble  *synctestBubble
	bubbles uint64
	// channels counts the channels that were created.
	channels uintptr
	// holder is the goroutine whose turn it is. It is nil while no goroutine of the bubble is ready.
	holder      guintptr
	turns       uint64
	fingerprint uint64
	printsTurns bool
	readyCount  uint64
	ready       [1 << 20]guintptr
}

func init() {
	replay.printsTurns = gogetenv("RAFTREPLAY_TURNS") != ""
}

func replayBegin(root *g) {
	if replay.bubble != nil {
		fatal("raftreplay: two bubbles run at once: run them one after the other")
	}
	replayEmptyPools()
	replay.bubbles++
	replay.turns, replay.fingerprint = 0, 0
	replayReseed()
	replay.holder.set(root)
	replay.bubble = root.bubble
}

// replayEnd prints the schedule's fingerprint, in the line that raftreplay looks for. It is called
// at the end of a bubble, and when the process crashes.
func replayEnd() {
	if replay.bubble != nil {
		print("raftreplay: ", replay.turns, " turns, schedule ", hex(replay.fingerprint), "\n")
	}
}

// replayEmptyPools empties all sync.Pools. The garbage collector would do that at a different
// moment in each run.
func replayEmptyPools() {
	if poolcleanup != nil {
		mp := acquirem()
		poolcleanup()
		poolcleanup() // the first call only moves the items to the victim cache
		releasem(mp)
	}
}

// replayHold reports whether a goroutine that has become runnable has to wait for its turn. If so,
// it adds the goroutine to the waiting list.
func replayHold(gp *g) bool {
	if gp.bubble == nil || gp.bubble != replay.bubble || gp == replay.holder.ptr() {
		return false
	}
	if replay.holder == 0 { // something outside of the bubble has woken it
		replay.holder.set(gp)
		return false
	}
	replayEnqueue(gp)
	return true
}

func replayEnqueue(gp *g) {
	if replay.readyCount == uint64(len(replay.ready)) {
		fatal("raftreplay: more than a million goroutines are ready")
	}
	replay.ready[replay.readyCount].set(gp)
	replay.readyCount++
}

// replayYield replaces Gosched in a bubble. It ends the turn, and puts the goroutine on the waiting
// list.
func replayYield(gp *g) {
	casgstatus(gp, _Grunning, _Grunnable)
	dropg()
	replayEnqueue(gp)
	replay.holder = 0
	schedule()
}

// replaySwitch passes the current turn to a coroutine of iter.Pull, and back to its caller when the
// coroutine yields or exits.
func replaySwitch(next *g) {
	if next.bubble != nil && next.bubble == replay.bubble {
		replay.holder.set(next)
	}
}

// replayLeave takes the caller out of its bubble until replayJoin, as the garbage collector does
// with a goroutine that assists it. The caller keeps the turn, even while it waits for a channel.
func replayLeave() *synctestBubble {
	bubble := getg().bubble
	getg().bubble = nil
	return bubble
}

func replayJoin(bubble *synctestBubble) { getg().bubble = bubble }

// replaySchedule checks whether the current turn has ended. If so, it gives the next turn to a
// waiting goroutine that the seed chooses.
func replaySchedule() {
	if replay.bubble == nil {
		return
	}
	if gp := replay.holder.ptr(); gp != nil {
		if replayIsBlocked(gp) {
			replay.fingerprint = replayMix(replay.fingerprint, uint64(gp.waitreason))
		} else if readgstatus(gp)&^_Gscan != _Gdead {
			return
		}
		replay.holder = 0
	}
	if replay.readyCount == 0 {
		return
	}
	if gomaxprocs != 1 {
		fatal("raftreplay: the test has changed GOMAXPROCS, which must stay 1")
	}
	replay.turns++
	replayReseed()
	chosen := replayDraw(&replayRandom.inside[replayForWaits]) % replay.readyCount
	gp := replay.ready[chosen].ptr()
	replayRecord(gp)
	replay.readyCount--
	replay.ready[chosen] = replay.ready[replay.readyCount]
	replay.holder.set(gp)
	runqput(getg().m.p.ptr(), gp, true)
}

// replayIsBlocked reports whether a goroutine is blocked by the program's own code, such as on a
// channel or a mutex. Waits inside the runtime do not count.
func replayIsBlocked(gp *g) bool {
	if readgstatus(gp)&^_Gscan != _Gwaiting || gp.bubble == nil {
		return false
	}
	switch gp.waitreason {
	case waitReasonChanReceive, waitReasonChanSend, waitReasonSelect, waitReasonSyncWaitGroupWait,
		waitReasonIOWait:
		return true
	}
	return gp.waitreason.isIdleInSynctest() || gp.waitreason.isMutexWait()
}

// replayRecord adds a turn to the fingerprint. The fingerprint includes no addresses, so it stays
// the same after a rebuild.
func replayRecord(gp *g) {
	now := replay.bubble.now
	replay.fingerprint = replayMix(replayMix(replay.fingerprint, uint64(now)), replay.readyCount)
	if replay.printsTurns {
		print("turn ", replay.turns, " at ", now, ", one of ", replay.readyCount, ": ",
			funcname(findfunc(gp.startpc)), "\n")
	}
}
