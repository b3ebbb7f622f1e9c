package resources

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"example.com/raftactor/internal/platform/idle"
	"example.com/raftactor/internal/platform/retry"
	"example.com/raftactor/internal/resources/groupfile"
	"example.com/raftactor/internal/resources/rescue"
	"example.com/raftactor/internal/resources/tombstone"
	"example.com/raftactor/node"
	"example.com/raftactor/persist"
)

const (
	// inquiryPauseMin and inquiryPauseMax bound the backoff between two rounds of asking the peers
	// about the groups of emptied members.
	inquiryPauseMin, inquiryPauseMax = 2 * time.Second, 16 * time.Second
	// silencesMax is the number of consecutive inquiries without a working leader after which a
	// group counts as silent. One is not enough, because the group's other processes may still be
	// starting.
	silencesMax = 2
)

// A Repair tracks the members that a repair of the store has emptied. The name of each member's
// group stays reserved until the member has rejoined the group, or the group turns out to be
// deleted. When no emptied member is left, the repair's marker file is removed, unless the damage
// may have hidden some names. The zero value stands for a store without a marker. A Repair is safe
// for concurrent use.
type Repair struct {
	dir    string
	logger *slog.Logger
	// hiddenIn is a directory whose damage may hide the names of further members, or "" (see
	// [rescue.Loss]). lacksNames is true if hiddenIn is set, or if the files that the repair has set
	// aside are gone.
	hiddenIn   string
	lacksNames bool

	// mu is not held while the disk is used, because raft actors read the fields for their status.
	mu sync.Mutex
	// Guarded by mu.

	emptied map[string]*emptied // by group
	// unopened are the groups in emptied that the program has not opened, in order. A change
	// replaces the slice.
	unopened []string
}

type emptied struct {
	former rescue.Survivor
	// silences counts the inquiries since the group was last known to work.
	silences int
}

// IsRepaired reports whether the store in dir contains the marker file of a repair. dir may be "".
func IsRepaired(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, persist.RepairedFile))
	return err == nil && dir != ""
}

// resumeRepair finds the members that a repair has emptied, from the files that the repair has set
// aside. No member may use the store yet. resumeRepair asks the peers about the groups of the
// emptied members once before it returns, and then periodically until ctx is done. h provides only
// the store, and no connections.
func resumeRepair(
	ctx context.Context, res *Set, peers Peers, gate *idle.Gate, logger *slog.Logger,
) *Repair {
	if !IsRepaired(res.dir()) {
		return &Repair{}
	}
	loss := rescue.OpenLoss(res.dir())
	r := &Repair{
		dir: res.dir(), logger: logger, emptied: map[string]*emptied{}, hiddenIn: loss.HiddenIn,
		lacksNames: loss.HiddenIn != "" || len(rescue.Copies(res.dir())) == 0,
	}
	r.add(loss.Members)
	known := slices.Clone(r.unopened)
	for _, m := range res.own.Members() {
		known = append(known, m.Group)
	}
	if r.hiddenIn != "" {
		r.add(peers.Hidden(ctx, known))
	}
	if len(r.emptied) == 0 {
		r.end()
	}
	for _, v := range loss.Members {
		if res.OtherMember(v.Group, node.None) != node.None {
			r.Resolve(v.Group)
		}
	}
	r.ask(ctx, res, peers)
	go func() {
		for n := 0; len(r.members()) > 0; n++ {
			if retry.Sleep(ctx, retry.Backoff(inquiryPauseMin, inquiryPauseMax, n)) != nil {
				return
			}
			gate.Hold()
			r.ask(ctx, res, peers)
		}
	}()
	return r
}

// add adds emptied members. It takes no lock, so it must be called before r is shared.
func (r *Repair) add(members []rescue.Survivor) {
	for _, v := range members {
		r.emptied[v.Group] = &emptied{former: v}
	}
	r.unopened = slices.Sorted(maps.Keys(r.emptied))
}

func (r *Repair) members() (all []rescue.Survivor) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, e := range r.emptied {
		all = append(all, e.former)
	}
	return all
}

// ask asks the peers whether the group of each emptied member works or was deleted, and forgets the
// deleted groups. It does not forget a member that already exists in the store again: that member
// finds the tombstone itself, and deletes its data.
func (r *Repair) ask(ctx context.Context, res *Set, peers Peers) {
	members := r.members()
	if len(members) == 0 {
		return
	}
	for k, fate := range peers.Fates(ctx, members) {
		switch v := members[k]; {
		case ctx.Err() != nil:
			return
		case !IsRepaired(r.dir): // the operator has deleted the marker file
			r.Resolve(v.Group)
		case fate.IsDeleted && len(res.own.MembersOf(v.Group)) == 0:
			r.forget(res, v)
		default:
			r.record(v.Group, fate.Leader != nil)
		}
	}
}

func (r *Repair) record(group string, works bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if e := r.emptied[group]; e != nil && works {
		e.silences = 0
	} else if e != nil {
		e.silences++
	}
}

// forget treats the member of a deleted group as the deletion would have: it removes the member's
// ID file, and writes a tombstone.
func (r *Repair) forget(res *Set, v rescue.Survivor) {
	err := groupfile.RemoveID(r.dir, v.Group)
	if err == nil {
		err = res.Bury(v.Group,
			tombstone.Tombstone{Group: v.Configuration.Group, Incarnation: v.Incarnation})
	}
	if err != nil {
		r.logger.Warn("a deleted group is still listed", "name", v.Group, "error", err)
		return
	}
	r.Resolve(v.Group)
}

// Resolve stops tracking the emptied member of a group, because the member has its data again, or
// is no longer needed.
func (r *Repair) Resolve(group string) {
	r.SetOpened(group)
	r.mu.Lock()
	e := r.emptied[group]
	delete(r.emptied, group)
	isLast := len(r.emptied) == 0
	r.mu.Unlock()
	if e == nil {
		return
	}
	_ = rescue.Resolve(r.dir, e.former) // after an error, the next start asks again
	if isLast {
		r.end()
	}
}

func (r *Repair) end() {
	if r.lacksNames {
		return
	}
	if err := rescue.EndRepair(r.dir); err == nil {
		r.logger.Info("the repair is complete: no member lacks its data", "dir", r.dir)
	} else if !errors.Is(err, fs.ErrNotExist) {
		r.logger.Warn("the marker of the repair stays", "dir", r.dir, "error", err)
	}
}

// SetOpened records that the program has opened a group.
func (r *Repair) SetOpened(group string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if k, isThere := slices.BinarySearch(r.unopened, group); isThere {
		r.unopened = slices.Concat(r.unopened[:k], r.unopened[k+1:])
	}
}

// Unopened returns the emptied groups that the program has not opened, in order. The caller does
// not change the result.
func (r *Repair) Unopened() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.unopened
}

// Former returns an emptied member as it was before the repair.
func (r *Repair) Former(group string) (v rescue.Survivor, isEmptied bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if e := r.emptied[group]; e != nil {
		return e.former, true
	}
	return v, false
}

// IsSilent reports whether the group of an emptied member shows no working majority.
func (r *Repair) IsSilent(group string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.emptied[group] != nil && r.emptied[group].silences >= silencesMax
}

// LacksNames reports whether the list of emptied members may be incomplete. The marker file then
// stays.
func (r *Repair) LacksNames() bool { return r.lacksNames }

// MayHaveEmptied reports whether a member of a group may have lost its data.
func (r *Repair) MayHaveEmptied(group string) bool {
	_, isEmptied := r.Former(group)
	return (isEmptied || r.lacksNames) && IsRepaired(r.dir)
}

// FormerFilesOf returns a directory that may have the data of an emptied member, or "".
func (r *Repair) FormerFilesOf(group string) string {
	v, _ := r.Former(group)
	dir := cmp.Or(v.Dir, r.hiddenIn)
	if _, err := os.Stat(dir); err != nil {
		return ""
	}
	return dir
}
