package member

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/platform/parallel"
	"example.com/raftactor/internal/platform/retry"
	"example.com/raftactor/internal/resources"
	"example.com/raftactor/internal/resources/rescue"
	"example.com/raftactor/persist"
)

const (
	// majorityTimeout is how long the healing of a corrupted store waits for the other members of a
	// group to start and elect a leader.
	majorityTimeout = 15 * time.Second
	// majorityChecksMax limits the groups that are checked at a time.
	majorityChecksMax = 32
)

// Peers implements [resources.Peers] for a member that is about to start, or for a list of the
// stored groups.
type Peers struct {
	System *actor.ActorSystem
	// Config provides the addresses to ask. Its Name is the group that is being opened, or empty.
	Config Config
	// Connect opens temporary connections for one call. It is nil if the member already
	// provides connections.
	Connect func() (*resources.Set, error)
}

// CheckHealing implements [resources.Peers]. It returns nil if each group that would lose data in a
// repair of the store works without this process, or is deleted.
func (p Peers) CheckHealing(loss rescue.Loss, kept []string) error {
	release, err := p.connect()
	if err != nil {
		return err
	}
	defer release()
	lost, known := []rescue.Survivor{}, slices.Clone(kept)
	for _, v := range loss.Members {
		if rescue.HasEntries(v.MemberInfo) {
			lost, known = append(lost, v), append(known, v.Group)
		}
	}
	mayHide := loss.HiddenIn != "" || len(known) == 0
	if name := p.Config.Name; mayHide && name != "" && !slices.Contains(known, name) {
		lost, known = append(lost, hiddenMember(name)), append(known, name)
	}
	if err := p.awaitMajorities(lost); err != nil || !mayHide {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), majorityTimeout)
	defer cancel()
	for range retry.Attempts(ctx, group.PauseMin, group.PauseMax) {
		if hidden := p.Hidden(ctx, known); len(hidden)+len(known) > 0 {
			return p.awaitMajorities(hidden)
		}
	}
	return errors.New("the corruption hides the groups, and no process in Founders or Join has " +
		"one with this member: " + startOthers)
}

// awaitMajorities waits until the group of each lost member works, or is deleted.
func (p Peers) awaitMajorities(lost []rescue.Survivor) error {
	ctx, fail := context.WithCancelCause(context.Background())
	defer fail(nil)
	parallel.Each(len(lost), majorityChecksMax, func(k int) {
		if err := p.awaitMajority(ctx, p.Config.trace(lost[k].MemberInfo)); err != nil {
			fail(fmt.Errorf("the group %q has no working quorum without this member (%v): %s",
				lost[k].Group, err, remedyFor(lost[k])))
		}
	})
	return context.Cause(ctx)
}

func (p Peers) awaitMajority(ctx context.Context, trace group.Trace) (err error) {
	ctx, cancel := context.WithTimeout(ctx, majorityTimeout)
	defer cancel()
	for range retry.Attempts(ctx, group.PauseMin, group.PauseMax) {
		silence := trace.Ask(ctx, p.System).Silence
		if silence == nil || len(trace.Addresses) == 0 {
			return silence
		}
		if err == nil || ctx.Err() == nil { // keep the cause, not the final timeout
			err = silence
		}
	}
	return err
}

const startOthers = "start its other members, and then this one again; if they are lost or " +
	"corrupted, too, see raftctl recover --into"

// remedyFor returns the advice for a lost member whose group has shown no majority.
func remedyFor(lost rescue.Survivor) string {
	if lost.IsNeededForMajority() {
		return "a group with fewer than three voters cannot heal: see raftctl recover --into"
	}
	return startOthers
}

// Fates finds out, for each member, whether its group works, was deleted, or does not answer. It
// asks each group once, without retries.
func (p Peers) Fates(ctx context.Context, members []rescue.Survivor) []group.Fate {
	release, err := p.connect()
	if err != nil {
		return slices.Repeat([]group.Fate{{Silence: err}}, len(members))
	}
	defer release()
	traces, fates := make([]group.Trace, len(members)), make([]group.Fate, len(members))
	for k, v := range members {
		traces[k] = p.Config.trace(v.MemberInfo)
	}
	group.DropSilent(ctx, p.System, traces)
	parallel.Each(len(traces), majorityChecksMax, func(k int) {
		fates[k] = traces[k].Ask(ctx, p.System)
	})
	return fates
}

// Hidden returns the groups whose names the corruption has made unreadable. It asks the processes
// in Founders and Join for the groups that have a member at this address, and omits those in known.
func (p Peers) Hidden(ctx context.Context, known []string) (hidden []rescue.Survivor) {
	release, err := p.connect()
	if err != nil {
		return nil
	}
	defer release()
	isKnown := map[string]bool{}
	for _, name := range known {
		isKnown[name] = true
	}
	for _, address := range p.Config.trace(persist.MemberInfo{}).Addresses {
		limited, cancel := context.WithTimeout(ctx, group.StepTimeout)
		list, _ := group.ListAt(limited, p.System, address) // on an error, try the next process
		cancel()
		names := slices.DeleteFunc(list.GetNames(), func(name string) bool { return isKnown[name] })
		isOurs := make([]bool, len(names))
		parallel.Each(len(names), majorityChecksMax, func(k int) {
			isOurs[k] = p.isListedBy(ctx, names[k], address)
		})
		for k, name := range names {
			if isOurs[k] {
				hidden, isKnown[name] = append(hidden, hiddenMember(name)), true
			}
		}
	}
	return hidden
}

// isListedBy reports whether the group's member at address lists a member at this process's
// address.
func (p Peers) isListedBy(ctx context.Context, name, address string) bool {
	ctx, cancel := context.WithTimeout(ctx, group.StepTimeout)
	defer cancel()
	other := group.Connect(p.System, group.Config{Name: name, Contacts: []string{address}})
	defer other.Disconnect()
	s, _ := other.Brief().Status(ctx)
	return s.GetGroupId() != 0 && hasMemberAt(s, p.Config.Address)
}

func hiddenMember(name string) (v rescue.Survivor) {
	v.Group = name
	return v
}

func (p Peers) connect() (release func(), err error) {
	if p.Connect == nil || p.Config.Address == "" {
		return func() {}, nil
	}
	h, err := p.Connect()
	if err != nil {
		return nil, err
	}
	return func() {
		ctx, cancel := context.WithTimeout(context.Background(), group.StatusTimeout)
		defer cancel()
		_ = h.Close(ctx) // only closing a store can fail
	}, nil
}
