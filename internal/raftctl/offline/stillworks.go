package offline

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/platform/parallel"
	"example.com/raftactor/internal/raftctl/cmdline"
	"example.com/raftactor/internal/raftctl/dial"
	"example.com/raftactor/internal/raftctl/print"
	"example.com/raftactor/internal/resources/rescue"
	"example.com/raftactor/internal/wire/rafterr"
)

// rejoinAdvice ends the refusal to recover a group that works.
const rejoinAdvice = "a recovery would lose the newer commands, so nothing has been changed. To " +
	"rejoin, start the process as before, or with an empty directory if it was removed. For a " +
	"drill, add --into NEW-DIR. To recover all the same, stop the other members, or add --force"

// askGroups asks the other members whether the groups that the plans would replace still work, or
// were deleted. It returns the answers by name, and the zero Fate for a group that it cannot ask.
// That is safe, because the recovered member asks again when it starts. But a process that refuses
// the connection is not lost, so askGroups returns an error for it.
func (c *Recover) askGroups(
	out *print.Printer, plans ...recoveryPlan,
) (map[string]group.Fate, error) {
	var traces []group.Trace
	var asked []recoveryPlan
	for _, plan := range plans {
		trace := group.TraceOf(plan.newest().MemberInfo)
		if trace.ID != 0 && len(trace.Addresses) > 0 && !plan.hasMajority() && plan.hasOriginal() {
			traces, asked = append(traces, trace), append(asked, plan)
		}
	}
	if c.Force || len(traces) == 0 {
		return nil, nil
	}
	to := dial.Connection{
		At: traces[0].Addresses, Timeout: time.Minute, Credentials: c.Credentials,
		NewSystem: c.newSystem,
	}
	if _, err := to.TLSSettings().Load(); err != nil { // from the environment: see checkTLSFlags
		out.Note("asking the other members without TLS: %v", err)
		to.Credentials = dial.Credentials{}
	}
	to.Insecure = !to.TLSSettings().IsSet() // safe: the requests carry no data of the groups
	fates := make([]group.Fate, len(traces))
	var refusal error
	err := to.Connect(func(p *dial.Processes) error {
		silent := group.DropSilent(context.Background(), p.System, traces)
		if refusal = checkRefusals(silent, to.Insecure); refusal != nil {
			return nil
		}
		describeSilence(out, silent)
		parallel.Each(len(traces), dial.StatusesAtOnce, func(k int) {
			fate := traces[k].AskAfterElection(context.Background(), p.System)
			if fate.Leader == nil || !asked[k].hasRunningOriginals(p.System, fate.Leader) {
				fates[k] = fate
			}
		})
		return nil
	})
	if err != nil {
		out.Note("the other members could not be asked whether they still work: %v", err)
	}
	byName := map[string]group.Fate{}
	for k, trace := range traces {
		byName[trace.Name] = fates[k]
	}
	return byName, refusal
}

// checkTLSFlags returns an error if the command line names unusable certificate files. Files that
// the environment names may be meant for other commands, so they do not prevent a recovery.
func (c *Recover) checkTLSFlags() error {
	if c.TLS == cmdline.Variable("RAFTACTOR_TLS") &&
		c.TLSCert == cmdline.Variable("RAFTACTOR_TLS_CERT") {
		return nil
	}
	if _, err := c.TLSSettings().Load(); err != nil {
		return fmt.Errorf("asking whether the other members still work: %w; nothing has been "+
			"changed: correct the flags for TLS", err)
	}
	return nil
}

// checkRefusals returns an error if a process that could not be asked has refused the connection.
func checkRefusals(silent map[string]error, isInsecure bool) error {
	var reasons []string
	for _, address := range slices.Sorted(maps.Keys(silent)) {
		if rafterr.IsRefusal(silent[address]) {
			reasons = append(reasons, fmt.Sprintf("%s: %v", address, silent[address]))
		}
	}
	if len(reasons) == 0 {
		return nil
	}
	remedy := "correct the flags for TLS"
	if isInsecure {
		remedy = "add --tls with a valid certificate"
	}
	return fmt.Errorf("other members still run, and may work: %s; nothing has been changed: %s. "+
		"To recover all the same, stop those processes, or add --force",
		strings.Join(reasons, "; "), remedy)
}

// describeSilence prints why each process could not be asked.
func describeSilence(out *print.Printer, silent map[string]error) {
	for _, address := range slices.Sorted(maps.Keys(silent)) {
		out.Line("%s could not be asked: %v", address, silent[address])
	}
	if len(silent) > 0 {
		out.Line("")
	}
}

// hasOriginal reports whether the plan changes a member's own directory, and not only copies.
func (p recoveryPlan) hasOriginal() bool {
	return slices.ContainsFunc(p.survivors, func(v rescue.Survivor) bool {
		return !rescue.IsCopy(v.Dir)
	})
}

// hasRunningOriginals reports whether each member in the plan is currently running in the leader's
// group, with the same incarnation. The plan's directories must then be copies of the running
// members' directories, even if nothing in them shows that.
func (p recoveryPlan) hasRunningOriginals(system *actor.ActorSystem, leader *raft.Status) bool {
	ctx, cancel := context.WithTimeout(context.Background(), group.StepTimeout)
	defer cancel()
	client := raft.NewClient(system)
	defer client.Close()
	for _, v := range p.survivors {
		own, _ := v.Configuration.Member(v.ID)
		s, err := client.Status(ctx, actor.NewPID(own.Address, raft.Name(v.Group, v.ID)))
		if err != nil || s.GroupId != leader.GroupId || s.Incarnation != uint64(own.Incarnation) {
			return false
		}
	}
	return true
}

// describeWorking names the leader of a group that works.
func describeWorking(fate group.Fate) string {
	return fmt.Sprintf("still works, with member %d at %s as its leader", fate.Leader.Id,
		fate.Leader.Address)
}
