package persystem

import (
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
)

// A GrainReport contains what a cluster of grains adds to the status of its group's member.
type GrainReport struct {
	// Faults keep the process from serving grains.
	Faults []string
	// Notes concern the process. SharedNotes are the same in all processes, so only the leader
	// lists them.
	Notes, SharedNotes []string
}

// grainReporters contains the functions of SetGrainReporter, by the name of the group.
var grainReporters = NewSlot[sync.Map](nil)

// SetGrainReporter sets the source of a group's [GrainReport]. Any goroutine may call report, for
// each status, so it must be cheap, and must not ask for a status itself.
func SetGrainReporter(system *actor.ActorSystem, group string, report func() GrainReport) {
	grainReporters.Of(system).Store(group, report)
}

// GrainReportOf returns the current report of a group, which is empty unless it has a reporter.
func GrainReportOf(system *actor.ActorSystem, group string) GrainReport {
	if report, ok := grainReporters.Of(system).Load(group); ok {
		return report.(func() GrainReport)()
	}
	return GrainReport{}
}

// A CutOff records whether a cluster of grains finds that remoting does not reach its process. The
// members of that process then avoid leading, because no call would reach the durable grains of
// their partitions. It is safe for concurrent use.
type CutOff struct {
	isSet    atomic.Bool
	onChange atomic.Pointer[func()]
}

var cutOffs = NewSlot[CutOff](nil)

// CutOffOf returns the [CutOff] of a system.
func CutOffOf(system *actor.ActorSystem) *CutOff { return cutOffs.Of(system) }

// IsSet reports whether the process is cut off.
func (c *CutOff) IsSet() bool { return c.isSet.Load() }

// Set records whether the process is cut off.
func (c *CutOff) Set(isCutOff bool) {
	if c.isSet.Swap(isCutOff) == isCutOff {
		return
	}
	if onChange := c.onChange.Load(); onChange != nil {
		(*onChange)()
	}
}

// OnChange sets the only function that Set calls after a change.
func (c *CutOff) OnChange(f func()) { c.onChange.Store(&f) }
