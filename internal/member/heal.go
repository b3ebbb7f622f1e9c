package member

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/async"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/host"
	"example.com/raftactor/internal/keeper"
	"example.com/raftactor/internal/parallel"
	"example.com/raftactor/internal/raftstatus"
	"example.com/raftactor/persist"
)

const (
	// majorityTimeout is the time in which the other members of a group may start and elect a
	// leader, before a damaged store gives up.
	majorityTimeout = 15 * time.Second
	// majorityChecksMax limits the groups that are checked at a time.
	majorityChecksMax = 32
)

// HealingCheck returns the check for the store of a member that is about to start. It passes if
// each group that would lose data has a working majority without this process.
func HealingCheck(system *actor.ActorSystem, cfg Config) host.HealingCheck {
	return func(lost []persist.MemberInfo, kept []string) error {
		isNamed := func(m persist.MemberInfo) bool { return m.Group == cfg.Name }
		if !slices.Contains(kept, cfg.Name) && !slices.ContainsFunc(lost, isNamed) {
			hidden := persist.MemberInfo{MemberName: persist.MemberName{Group: cfg.Name}}
			lost = append(lost, hidden)
		}
		ctx, fail := context.WithCancelCause(context.Background())
		defer fail(nil)
		parallel.Each(len(lost), majorityChecksMax, func(k int) {
			if err := awaitMajority(ctx, system, cfg, lost[k]); err != nil {
				fail(fmt.Errorf("the group %q has no working majority without this member (%v): %s",
					lost[k].Group, err, remedyFor(lost[k])))
			}
		})
		return context.Cause(ctx)
	}
}

// remedyFor returns the advice for a lost member whose group has shown no majority.
func remedyFor(lost persist.MemberInfo) string {
	if c := lost.Configuration; c.IsVoter(lost.ID) && c.VoterCount() < 3 {
		return "a group with fewer than three voters cannot heal: see raftctl recover --into"
	}
	return "start its other members, and then this one again; if they are lost or damaged, too, " +
		"see raftctl recover --into"
}

// awaitMajority waits until the group of a lost member has a majority.
func awaitMajority(
	ctx context.Context, system *actor.ActorSystem, cfg Config, lost persist.MemberInfo,
) (err error) {
	contacts := cfg.contacts()
	for _, m := range lost.Configuration.Members {
		if m.ID != lost.ID && !slices.Contains(contacts, m.Address) {
			contacts = append(contacts, m.Address)
		}
	}
	contacts = slices.DeleteFunc(contacts, func(address string) bool {
		return address == "" || address == cfg.Address
	})
	if len(contacts) == 0 || cfg.Address == "" {
		return errors.New("no other member is known")
	}
	others := group.Connect(system, group.Config{Name: lost.Group, Contacts: contacts})
	defer others.Disconnect()
	ctx, cancel := context.WithTimeout(raftstatus.Brief(ctx), majorityTimeout)
	defer cancel()
	for range async.Attempts(ctx, group.PauseMin, group.PauseMax) {
		failure := checkMajority(ctx, others, lost)
		if failure == nil || err == nil || ctx.Err() == nil { // the last attempt is cut short
			err = failure
		}
		if err == nil {
			break
		}
	}
	return err
}

// checkMajority has the leader confirm a read. That takes the replies of a majority of the voters,
// each with the storage that the group counts on, so the leader has all committed entries.
func checkMajority(ctx context.Context, others group.Outsider, lost persist.MemberInfo) error {
	leader, err := others.LeaderStatus(ctx)
	if err != nil {
		return err
	}
	if id := lost.Configuration.Group; id != 0 && keeper.PublicGroupID(id) != leader.GroupId {
		return fmt.Errorf("%s serves another group of this name", leader.Address)
	}
	ctx, cancel := context.WithTimeout(ctx, group.StepTimeout)
	defer cancel()
	_, err = others.Client().Ready(ctx, others.Peer(leader, leader.Id))
	return err
}

// keptFilesProblem returns nil unless repairs have left files in the member's directory.
func (m *Member) keptFilesProblem() *raft.Problem {
	dirs := m.host.KeptFiles()
	if len(dirs) == 0 {
		return nil
	}
	detail := fmt.Sprintf("the store was damaged, and its former files are kept in %s: check the "+
		"disk, and when all groups of this process are ready, delete them and the file %q in Dir",
		strings.Join(dirs, ", "), persist.RepairedFile)
	return &raft.Problem{Kind: raft.Problem_REPAIRED, Detail: strings.ToValidUTF8(detail, "\uFFFD")}
}
