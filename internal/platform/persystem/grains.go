package persystem

import (
	"sync"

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
