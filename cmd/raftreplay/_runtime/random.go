package runtime

import (
	"internal/abi"
	"unsafe"
)

// A replayUse is a consumer of random numbers. Each consumer has its own sequence, and in a
// synctest bubble all sequences restart at each turn of a goroutine. An added log statement that
// creates a map therefore does not change the random numbers that the program gets.
type replayUse int

const (
	replayForProgram replayUse = iota // math/rand, crypto/rand and hash/maphash
	replayForMaps
	replayForWaits // the next goroutine, the case of a select, and timers that end together
	replayUses
)

var replayRandom struct {
	// key is a hash of the flags -seed and -order. inside and outside are the states of the generators
	// for goroutines in and outside of a bubble.
	key             uint64
	inside, outside [replayUses]uint64
}

// replayKept keeps the targets of all weak pointers alive. Otherwise the caches of packages
// crypto/tls and unique would depend on the timing of the garbage collector.
var replayKept []unsafe.Pointer

func init() {
	for _, c := range []byte(gogetenv("RAFTREPLAY")) {
		replayRandom.key = replayMix(replayRandom.key, uint64(c))
	}
	for use := range replayUses {
		replayRandom.outside[use] = replayMix(replayRandom.key, uint64(use))
	}
}

// replayReseed restarts the bubble's random sequences for a new turn.
func replayReseed() {
	turn := replayMix(replayMix(replayRandom.key, replay.bubbles), replay.turns)
	for use := range replayUses {
		replayRandom.inside[use] = replayMix(turn, uint64(use))
	}
}

// replayRand replaces the runtime's per-thread generators. Their results would not repeat, because
// goroutines move between threads.
//
//go:nosplit
func replayRand(use replayUse) uint64 {
	if getg().bubble != nil {
		return replayDraw(&replayRandom.inside[use])
	}
	return replayDraw(&replayRandom.outside[use])
}

// replayDraw is the generator SplitMix64.
//
//go:nosplit
func replayDraw(state *uint64) uint64 {
	*state += 0x9e3779b97f4a7c15
	z := *state
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}

func replayMix(hash, value uint64) uint64 {
	hash ^= value
	return replayDraw(&hash)
}

// replayHashKey hashes the key of a map. The hash functions that the compiler generates hash a
// pointer by its address, which depends on the garbage collector. The map's iteration order would
// then differ between runs.
func replayHashKey(t *abi.MapType, key unsafe.Pointer, seed uintptr) uintptr {
	if t.Key.Pointers() && t.Key.Kind() != abi.String {
		return typehash(t.Key, key, seed)
	}
	return t.Hasher(key, seed)
}

func replayIsPointer(t *_type) bool {
	return t.Kind() == abi.Pointer || t.Kind() == abi.Chan || t.Kind() == abi.UnsafePointer
}

func replayHashPointer(key unsafe.Pointer, seed uintptr) uintptr {
	return uintptr(replayMix(replayMix(0, uint64(seed)), replayIdentity(*(*uintptr)(key))))
}

// replayIdentity returns a repeatable number to hash in place of an address. A heap object gets
// this number at its first use as a map key. The number is stored in a specialBubble, the record
// that ties a WaitGroup to its bubble, because the collector frees that record with the object. An
// odd offset distinguishes this record from a WaitGroup's.
func replayIdentity(address uintptr) uint64 {
	span := spanOfHeap(address)
	if span == nil {
		return uint64(address)
	}
	mp := acquirem()
	span.ensureSwept()
	offset := (address | 1) - span.base()
	lock(&span.speciallock)
	at, exists := span.specialFindSplicePoint(offset, _KindSpecialBubble)
	if !exists {
		lock(&mheap_.speciallock)
		record := (*specialBubble)(mheap_.specialBubbleAlloc.alloc())
		unlock(&mheap_.speciallock)
		record.special = special{next: *at, offset: offset, kind: _KindSpecialBubble}
		record.bubbleid = replayRand(replayForMaps)
		*at = &record.special
		spanHasSpecials(span)
	}
	identity := (*specialBubble)(unsafe.Pointer(*at)).bubbleid
	unlock(&span.speciallock)
	releasem(mp)
	return identity
}
