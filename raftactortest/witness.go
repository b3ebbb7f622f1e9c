package raftactortest

import (
	"fmt"
	"hash/maphash"
	"strconv"
	"strings"
	"sync"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/platform/persystem"
)

// quotedBytesMax limits a command or a result in the text of a failure.
const quotedBytesMax = 200

// okMark is the first byte of each successful result of a value. Failure messages omit it.
const okMark = "\x00"

// A witness fails the test at the first sign that members have diverged. It is safe for concurrent
// use.
type witness struct {
	t       placedT
	journal *journal
	seed    maphash.Seed

	mu sync.Mutex
	// Guarded by mu.

	results map[application]result
	// hasNews is true if a member has applied a command or started since the last call of takeNews.
	hasNews    bool
	isDiverged bool
	// hint follows the text of a failure.
	hint string
}

// An application identifies one command as applied by one version of the program. The version is
// part of it, because a different version may add a field to the result. The term and the time
// distinguish the commands of a group that was bootstrapped again.
type application struct {
	group        string
	version      uint32
	index, term  uint64
	timeUnixNano int64
}

// A result is the first result that any member has produced for a command.
type result struct {
	process string
	hash    uint64
	// start contains the first bytes of the result.
	start string
}

func newWitness(t placedT, j *journal) *witness {
	return &witness{t: t, journal: j, seed: maphash.MakeSeed(), results: map[application]result{}}
}

// watch subscribes to the Diverged events in a process's actor system. The caller also passes the
// members' commands to onApplied.
func (w *witness) watch(system *actor.ActorSystem, process string) {
	w.mu.Lock()
	w.hasNews = true // a snapshot may restore a different state
	w.mu.Unlock()
	system.EventStream.Subscribe(func(event any) {
		// Ignore an event for several indices: it is about results, which onApplied already compares.
		if d, ok := event.(*raft.Diverged); ok && d.First == d.Last {
			w.onDiverged(process, d)
		}
	})
}

func (w *witness) onApplied(process string, a persystem.Applied) {
	key := application{a.Group, a.Version, a.Index, a.Term, a.TimeUnixNano}
	own := result{process, maphash.Bytes(w.seed, a.Result), startOf(a.Result)}
	w.journal.noteActivity(0)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.hasNews = true
	first, isKnown := w.results[key]
	if !isKnown {
		w.results[key] = own
	} else if first.hash != own.hash {
		if strings.HasPrefix(first.start, okMark) && strings.HasPrefix(own.start, okMark) {
			first.start, own.start = first.start[1:], own.start[1:]
		}
		w.fail(a.Group, fmt.Sprintf("the command at index %d has different results: the apply "+
			"function is not deterministic, the result is encoded in a random order, an upgrade "+
			"has changed the effect of old commands or needs a higher Options.Version, or a "+
			"snapshot or a restart restores another state\n"+
			"command: %s\nresult in %s: %s\nresult in %s: %s",
			a.Index, quoteCommand(a.Command), first.process,
			quote(first.start), process, quote(own.start)))
	}
}

func (w *witness) onDiverged(process string, d *raft.Diverged) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.fail(d.Group, fmt.Sprintf("member %d, in %s, has another state than member %d at index %d: "+
		"the apply function is not deterministic, an upgrade has changed the effect of old "+
		"commands, or a snapshot restores another state", d.Member, process, d.Peer, d.First))
}

// fail reports only the first difference, because all later ones follow from it. The caller holds
// mu.
func (w *witness) fail(group, detail string) {
	if !w.isDiverged {
		w.isDiverged = true
		w.journal.add("the members of the group %q are found to differ", group)
		w.t.Errorf("raftactortest: the members of the group %q have diverged: %s%s", group, detail,
			w.hint)
		w.journal.noticeFailure("in the comparison of the members")
	}
}

// setHint sets a likely cause, which is appended to the report of any later difference.
func (w *witness) setHint(hint string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.hint = "\n" + hint
}

// hasFound reports whether members have diverged.
func (w *witness) hasFound() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.isDiverged
}

// takeNews reports whether a state may have changed since the last call.
func (w *witness) takeNews() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	hadNews := w.hasNews
	w.hasNews = false
	return hadNews
}

func startOf(data []byte) string {
	if len(data) > quotedBytesMax {
		return string(data[:quotedBytesMax]) + "..."
	}
	return string(data)
}

// quote leaves JSON readable, and escapes the bytes of other encodings.
func quote(text string) string {
	if strconv.CanBackquote(text) {
		return text
	}
	return strconv.Quote(text)
}
